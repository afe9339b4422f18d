package io.argosy.cli.connection;

import io.argosy.admin.EachBrokerGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Option;

/** Which broker groups a command is about; without the option, all there are. */
public final class BrokerGroupOption {
    @Option(
            names = "--broker-group",
            paramLabel = "NAME",
            split = ",",
            description = "Limit the command to these broker groups (comma-separated)")
    private List<String> names = new ArrayList<>();

    public boolean isGiven() {
        return !names.isEmpty();
    }

    /** @param say receives notes and warnings */
    public EachBrokerGroup each(Consumer<String> say) {
        return new EachBrokerGroup(say, names);
    }
}
