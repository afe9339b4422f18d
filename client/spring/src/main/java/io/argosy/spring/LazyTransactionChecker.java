package io.argosy.spring;

import io.argosy.client.Producer;
import io.argosy.client.TransactionChecker;
import io.argosy.client.TransactionDecision;
import java.util.List;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Stands in for the application's {@link TransactionChecker} until all beans exist. This breaks a dependency cycle,
 * because the checker bean often sends messages and so depends on the producer.
 */
final class LazyTransactionChecker implements SmartInitializingSingleton {

    private final ListableBeanFactory beans;

    /**
     * The application's transaction checker. Until that bean exists, a placeholder answers UNKNOWN, so that the broker
     * asks again later.
     */
    private volatile TransactionChecker checker = message -> TransactionDecision.UNKNOWN;

    LazyTransactionChecker(ListableBeanFactory beans) {
        this.beans = beans;
    }

    private boolean hasCheckerBean() {
        return beans.getBeanNamesForType(TransactionChecker.class).length > 0;
    }

    /** Registers the application's transaction checker bean with the producer, if such a bean is declared. */
    void addTo(Producer.Builder producer, List<String> topics) {
        if (hasCheckerBean()) {
            producer.transactionChecker(
                    message -> checker.check(message),
                    topics.stream().distinct().toArray(String[]::new));
        } else if (!topics.isEmpty()) {
            throw new IllegalStateException(
                    "argosy.producer.transaction-topics is set, but no bean answers transaction status checks:"
                            + " declare a " + TransactionChecker.class.getName());
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (hasCheckerBean()) {
            checker = beans.getBean(TransactionChecker.class);
        }
    }
}
