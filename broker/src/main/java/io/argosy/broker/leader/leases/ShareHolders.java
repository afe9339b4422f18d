package io.argosy.broker.leader.leases;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The open sessions of share consumers, at most one for each member. Event loop only. */
public final class ShareHolders {

    private record Member(String group, String clientId) {}

    private final Map<Member, ShareHolder> holders = new LinkedHashMap<>();

    public Optional<ShareHolder> find(String group, String clientId) {
        return Optional.ofNullable(holders.get(new Member(group, clientId)));
    }

    public boolean isOpen(ShareHolder holder) {
        return holder.equals(holders.get(new Member(holder.group(), holder.clientId())));
    }

    public List<ShareHolder> all() {
        return List.copyOf(holders.values());
    }

    public void add(ShareHolder holder) {
        holders.put(new Member(holder.group(), holder.clientId()), holder);
    }

    public void remove(ShareHolder holder) {
        holders.remove(new Member(holder.group(), holder.clientId()), holder);
    }
}
