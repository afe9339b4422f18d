package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.ShareSessionApi.Acknowledgement;
import io.argosy.broker.api.ShareSessionApi.Decision;
import java.util.ArrayList;
import java.util.List;

/** Converts the acknowledgement batches of one partition. */
final class AcknowledgementDecoder {

    /** By their codes. Code 0 is a gap: the broker has acquired a record there, which the client has not found and must get again. */
    private static final List<Decision> DECISIONS =
            List.of(Decision.RELEASE, Decision.ACCEPT, Decision.RELEASE, Decision.REJECT, Decision.RENEW);

    private AcknowledgementDecoder() {}

    /** @throws ShareRejection if a batch is invalid */
    static List<Acknowledgement> decode(List<ShareAcknowledge.Batch> batches, boolean mayRenew) {
        List<Acknowledgement> decoded = new ArrayList<>();
        long previousEnd = 0;
        for (ShareAcknowledge.Batch batch : batches) {
            long first = batch.firstOffset();
            long end = batch.lastOffset() + 1;
            List<Byte> types = batch.acknowledgeTypes();
            if (first < previousEnd || end <= first) {
                throw invalid("the acknowledged offsets of a partition must ascend");
            }
            if (types.size() != 1 && types.size() != end - first) {
                throw invalid("an acknowledgement batch must have one type, or one for each offset");
            }
            int runStart = 0;
            for (int i = 1; i <= types.size(); i++) {
                if (i == types.size() || !types.get(i).equals(types.get(runStart))) {
                    decoded.add(new Acknowledgement(
                            first + runStart,
                            i == types.size() ? end : first + i,
                            decisionOf(types.get(runStart), mayRenew)));
                    runStart = i;
                }
            }
            previousEnd = end;
        }
        return decoded;
    }

    private static Decision decisionOf(byte type, boolean mayRenew) {
        if (type < 0 || type >= DECISIONS.size()) {
            throw invalid("unknown acknowledgement type " + type);
        }
        if (DECISIONS.get(type) == Decision.RENEW && !mayRenew) {
            throw invalid("a request that renews a lock must set IsRenewAck");
        }
        return DECISIONS.get(type);
    }

    private static ShareRejection invalid(String reason) {
        return new ShareRejection(KafkaError.INVALID_REQUEST, reason);
    }
}
