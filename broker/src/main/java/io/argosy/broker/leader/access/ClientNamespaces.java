package io.argosy.broker.leader.access;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.settings.ClusterSettingsApplier;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.wire.name.Namespaces;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This replica's copy of the list of isolated client namespaces. Clients in such a namespace have their own topic and
 * consumer group names, separate from those of other clients. Callable from any thread.
 */
public final class ClientNamespaces implements Supplier<Namespaces> {

    private static final Logger log = LoggerFactory.getLogger(ClientNamespaces.class);

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile Namespaces namespaces = Namespaces.NONE;
    private volatile SeparateNamespaces namespacesProto =
            SeparateNamespaces.newBuilder().setNone(true).build();

    /** Loads the namespaces from the cluster settings, now and after every change. */
    public void watchSettings(ClusterSettingsApplier settings) {
        settings.onChange(() -> settings.current().ifPresent(this::applySettings));
        settings.current().ifPresent(this::applySettings);
    }

    private void applySettings(ReplaceClusterSettings settings) {
        ClusterSettings content;
        try {
            content = ClusterSettings.parseFrom(settings.content());
        } catch (InvalidProtocolBufferException e) {
            log.error("cannot read the namespaces; the previous ones still apply version={}", settings.version(), e);
            return;
        }
        List<String> names = content.getNamespacesList();
        boolean accessOn = content.getAccess() == AccessMode.ACCESS_MODE_ON;
        boolean changed = namespacesProto.getNone()
                || !names.equals(namespacesProto.getNamesList())
                || accessOn != namespacesProto.getAccessOn();
        namespacesProto = SeparateNamespaces.newBuilder()
                .setEra(settings.version().epoch())
                .setVersion(settings.version().version())
                .addAllNames(names)
                .setAccessOn(accessOn)
                .build();
        if (changed) {
            namespaces = Namespaces.of(names);
            log.info("isolated namespaces names={}", names);
            listeners.forEach(Runnable::run);
        }
    }

    /** Runs the action on the applier thread whenever namespaces change or access control is turned on or off. */
    public void onChange(Runnable action) {
        listeners.add(action);
    }

    @Override
    public Namespaces get() {
        return namespaces;
    }

    /** Returns, for name servers, the namespaces and whether access control is on and cluster settings exist. */
    public SeparateNamespaces namespacesProto() {
        return namespacesProto;
    }
}
