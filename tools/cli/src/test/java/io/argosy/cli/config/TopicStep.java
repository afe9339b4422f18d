package io.argosy.cli.config;

import io.argosy.cli.config.TopicTool.Response;
import io.argosy.wire.topic.TopicSetting;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One command of a tool, and what its user asks for. The command must change nothing else.
 *
 * @param settings the settings that the command names
 */
record TopicStep(String description, Map<TopicSetting, String> settings, Set<Intent> intents, Command command) {

    enum Intent {
        ADD_HOSTS,
        ADD_QUEUES,
        PIN,
        UNPIN,
        DELETE,
        RESTORE,
        SEND,
        /** The user has named the broker group that gets the queues. */
        CHOOSE_HOST,
        /** A tool that asks every broker group creates the topic, and so may begin with a draining one. */
        CREATE_ANYWHERE
    }

    @FunctionalInterface
    interface Command {
        /** Returns empty if the command has no dry run. */
        Optional<Response> run(boolean dryRun) throws Exception;
    }

    boolean intends(Intent intent) {
        return intents.contains(intent);
    }
}
