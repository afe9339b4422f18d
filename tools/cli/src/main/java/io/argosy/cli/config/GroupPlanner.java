package io.argosy.cli.config;

import static io.argosy.cli.config.ConfigSchema.GROUPS;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.ConfigureGroup;
import io.argosy.admin.change.GroupSettingsByBrokerGroup;
import io.argosy.cli.config.DesiredConfig.Resource;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.wire.access.AccessPermission;
import java.util.List;
import java.util.Map;

/** Plans the changes to consumer groups. */
record GroupPlanner(AdminClient admin, ClusterState cluster, ChangeRunner runner, Plan plan) {

    void addStepsToPlan() {
        var listed = plan.desired().resources(GROUPS);
        Map<String, ConfigureGroupRequest> existing = cluster.consumerGroups(listed::containsKey);
        listed.forEach((name, desired) -> addStepToPlan(
                desired,
                existing.containsKey(name),
                existing.getOrDefault(name, ConfigureGroupRequest.getDefaultInstance())));
        for (String name : plan.namesToPrune(
                GROUPS,
                plan.namesManagedByCaller(AccessPermission.Resource.GROUP, cluster.groupNames()),
                group -> plan.findClientUsing(client -> client.getGroup().equals(group)))) {
            plan.requireManageAccess(AccessPermission.Resource.GROUP, name);
            plan.addStep(
                    Change.deletion(GROUPS, name),
                    changeForAllBrokerGroups(PlannedChange.newBuilder().setDeleteGroup(name)),
                    () -> delete(name));
        }
    }

    private void addStepToPlan(
            Resource<ConfigureGroupRequest, ConfigureGroupRequest.Builder> desired,
            boolean exists,
            ConfigureGroupRequest current) {
        var changed = desired.changedValues(current);
        plan.planChange(GROUPS, desired, exists, current, changed).ifPresent(change -> {
            ConfigureGroupRequest.Builder request =
                    ConfigureGroupRequest.newBuilder().setName(desired.name());
            changed.forEach(value -> value.applyTo(request));
            plan.requireManageAccess(AccessPermission.Resource.GROUP, desired.name());
            // A consumer may create the consumer group during the run, as soon as its topic exists.
            plan.addStep(
                    change,
                    changeForAllBrokerGroups(PlannedChange.newBuilder().setGroup(request)),
                    () -> configure(request.setCreate(!exists && !cluster.hasGroup(desired.name()))
                            .build()));
        });
    }

    private Map<String, PlannedChange> changeForAllBrokerGroups(PlannedChange.Builder effect) {
        return Plan.changeForEachBrokerGroup(BrokerGroupChooser.names(cluster.brokerGroups()), effect);
    }

    private void configure(ConfigureGroupRequest request) {
        try {
            runner.apply(new ConfigureGroup(request), List.of());
        } catch (CommandFailure e) {
            if (!e.isNotFound()) {
                throw e;
            }
            // The consumer group was listed, but cannot be altered because it is not stored. That happens if all its
            // consumers use broadcast mode, in which each receives every message. Create the consumer group instead.
            runner.apply(new ConfigureGroup(request.toBuilder().setCreate(true).build()), List.of());
        }
    }

    private void delete(String name) {
        DeleteGroupRequest request =
                DeleteGroupRequest.newBuilder().setName(name).build();
        runner.runOnBrokerGroups(List.of(), fanOut -> {
            GroupSettingsByBrokerGroup.requireNoConsumers(
                    admin, fanOut, cluster.brokerGroups(), name, "so the consumer group was not deleted");
            fanOut.sendChange(admin, cluster.brokerGroups(), stub -> stub.deleteGroup(request));
        });
    }
}
