package io.argosy.broker;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.argosy.broker.RpcAuthorizationMatrixTest.TestUser;
import io.argosy.broker.api.RecallHandle;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.server.config.HostPort;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RequestCode;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Calls every method of every gRPC service, and every remoting request code, on one client port. The fields of the
 * requests are filled according to their names, so a new call is included automatically.
 */
record CallSweep(HostPort address, ManagedChannel channel, TestUser user, List<Target> targets) {

    static final Predicate<String> IS_READ_RPC = Pattern.compile("(?i)/(list|describe|find|explain|get|query|search)")
            .asPredicate();
    static final Predicate<String> IS_DELETE_RPC =
            Pattern.compile("(?i)/(delete|undelete|forget)").asPredicate();

    /**
     * The names and IDs that requests refer to.
     *
     * @param receiptHandle a recall handle or transaction ID
     * @param offsetMessageId the ID that a remoting client has for a stored message
     */
    record Target(
            String topic, String group, int topicId, String receiptHandle, String messageId, String offsetMessageId) {}

    /** @param call {@code SERVICE/METHOD} or {@code remoting/CODE} */
    record Exchange(String call, String request, String response) {}

    List<Exchange> run(Predicate<String> calls) throws Exception {
        return run(RpcAuthorizationMatrixTest.services(), calls);
    }

    List<Exchange> run(List<ServiceDescriptor> services, Predicate<String> calls) throws Exception {
        List<Exchange> exchanges = new ArrayList<>();
        try (RemotingSocket socket =
                new RemotingSocket(address.port(), user.name(), RpcAuthorizationMatrixTest.SECRET)) {
            for (RequestCode code : RequestCode.values()) {
                if (calls.test("remoting/" + code)) {
                    for (Target target : targets) {
                        if (code == RequestCode.LIST_CONSUMER_IDS || code == RequestCode.QUERY_ASSIGNMENT) {
                            // A new leader serves these requests only for members of the consumer group.
                            exchanges.add(call(socket, RequestCode.HEARTBEAT, target));
                        }
                        exchanges.add(call(socket, code, target));
                    }
                }
            }
        }
        for (MethodDescriptor<?, ?> method : services.stream()
                .map(ServiceDescriptor::getMethods)
                .flatMap(methods -> methods.stream().sorted(Comparator.comparing(MethodDescriptor::getFullMethodName)))
                .filter(method -> calls.test(method.getFullMethodName()))
                .toList()) {
            for (Message request : requests(method)) {
                Exchange exchange = call(method, request);
                if (exchange.response.startsWith(Status.Code.UNIMPLEMENTED.name())) {
                    break; // This port does not serve the method.
                }
                exchanges.add(exchange);
            }
        }
        return exchanges;
    }

    private Set<Message> requests(MethodDescriptor<?, ?> method) {
        Message empty = (Message) ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype();
        Set<Message> requests = new LinkedHashSet<>();
        for (Target target : targets) {
            String name = method.getFullMethodName().contains("Group") ? target.group : target.topic;
            Message withOptions = populateFields(empty.toBuilder(), target, name, true);
            requests.add(withOptions);
            requests.add(populateFields(empty.toBuilder(), target, name, false));
            if (IS_READ_RPC.test(method.getFullMethodName())
                    && method.getFullMethodName().contains("Admin")) {
                // Each field of a query narrows its result, so also send them one by one.
                requests.add(empty);
                withOptions
                        .getAllFields()
                        .forEach((field, value) -> requests.add(
                                empty.toBuilder().setField(field, value).build()));
            }
        }
        return requests;
    }

    private static Message populateFields(Message.Builder message, Target target, String name, boolean options) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            Object value = switch (field.getJavaType()) {
                case MESSAGE ->
                    switch (field.getName()) {
                        case "topic",
                                "group",
                                "message_queue",
                                "messages",
                                "system_properties",
                                "entries",
                                "ends",
                                "like",
                                "settings",
                                "subscription",
                                "subscriptions",
                                "invisible_duration" ->
                            populateFields(
                                    message.newBuilderForField(field),
                                    target,
                                    field.getName().equals("group") ? target.group : target.topic,
                                    options);
                        case "changes" ->
                            PlannedChange.newBuilder()
                                    .setTopic((AlterTopicRequest) populateFields(
                                            AlterTopicRequest.newBuilder(), target, target.topic, options))
                                    .build();
                        case "long_polling_timeout" ->
                            message.newBuilderForField(field).build();
                        default -> null;
                    };
                case BOOLEAN ->
                    field.getName().equals("earliest")
                            || (options && !field.getName().equals("for_good"));
                case ENUM ->
                    field.getName().matches("client_type|resolution")
                            ? field.getEnumType().findValueByNumber(2)
                            : null;
                default -> scalarValueFor(field, target, name, options);
            };
            if (value instanceof ClusterSettings) {
                continue; // Only a superuser may send them.
            }
            if (value != null && field.isRepeated()) {
                message.addRepeatedField(field, value);
            } else if (value != null) {
                message.setField(field, value);
            }
        }
        return message.build();
    }

    private static @Nullable Object scalarValueFor(FieldDescriptor field, Target target, String name, boolean options) {
        return switch (field.getJavaType() + " " + field.getName()) {
            case "STRING name" -> name;
            case "STRING topic" -> target.topic;
            case "STRING group" -> target.group;
            case "STRING message_id" -> target.messageId;
            case "STRING recall_handle", "STRING transaction_id" -> target.receiptHandle;
            case "STRING key", "STRING member", "STRING receipt_handle", "STRING receipt_handles" -> "key";
            case "INT id" -> field.getFullName().startsWith("argosy") ? target.topicId : 0;
            case "INT batch_size", "INT queue_count" -> 1;
            case "LONG seconds" -> 30L;
            case "LONG retention_millis" -> TimeUnit.DAYS.toMillis(3);
            case "LONG reserve_bytes" -> options ? Long.valueOf(1 << 20) : null;
            case "BYTE_STRING body", "BYTE_STRING batches" -> RpcAuthorizationMatrixTest.batch(0, 1);
            default -> null;
        };
    }

    /** Waits for all responses, or for the first one of a bidirectional stream. */
    private <Q, A> Exchange call(MethodDescriptor<Q, A> method, Message request) {
        boolean ends = method.getType().clientSendsOneMessage();
        CompletableFuture<String> done = new CompletableFuture<>();
        ClientCall<Q, A> call = channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    private final StringBuilder text = new StringBuilder();

                    @Override
                    public void onMessage(A response) {
                        text.append(response);
                        if (!ends) {
                            done.complete(text.toString());
                        }
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        done.complete(
                                status.isOk()
                                        ? text.toString()
                                        : status.getCode() + " " + status.getDescription() + trailers + text);
                    }
                },
                RpcAuthorizationMatrixTest.headers(user));
        call.request(Integer.MAX_VALUE);
        call.sendMessage(method.parseRequest(request.toByteString().newInput()));
        if (ends) {
            call.halfClose();
        }
        String response = done.join();
        call.cancel("answered", null);
        return new Exchange(method.getFullMethodName(), request.toString(), response);
    }

    private static Exchange call(RemotingSocket socket, RequestCode code, Target target) throws IOException {
        Map<String, String> fields = new TreeMap<>();
        // Abbreviated sends name their fields with letters.
        Stream.of("topic", "b", "statsKey").forEach(name -> fields.put(name, target.topic));
        Stream.of("group", "groupName", "consumerGroup", "producerGroup", "a")
                .forEach(name -> fields.put(name, target.group));
        Stream.of("queueId", "e", "queueOffset", "commitOffset", "commitLogOffset", "timestamp", "sysFlag")
                .forEach(name -> fields.put(name, "0"));
        Stream.of("maxMsgNums", "readQueueNums", "writeQueueNums").forEach(name -> fields.put(name, "1"));
        // The broker would wait for a connected consumer to report its state.
        fields.put("clientId", code == RequestCode.GET_CONSUMER_STATE ? "absent" : "consumer");
        fields.put("clientID", "sweep");
        fields.put("key", code == RequestCode.CHANGE_KEY_VALUE_CONFIG ? target.topic : "key");
        RecallHandle.decode(target.receiptHandle)
                .ifPresent(handle -> fields.put("recallHandle", handle.encodeWithTopic(target.topic)));
        fields.put("bname", "g1");
        fields.put("namespace", "ORDER_TOPIC_CONFIG");
        fields.put("statsName", "TOPIC_PUT_NUMS");
        fields.put("commitOrRollback", "8");
        fields.put("tranStateTableOffset", Integer.toString(target.topicId));
        fields.put("msgId", target.offsetMessageId);
        if (code != RequestCode.RESET_OFFSETS) {
            fields.put("offset", Long.toString(Long.parseLong(target.offsetMessageId.substring(16), 16)));
        }
        String body = """
                {"clientID":"sweep","clientId":"sweep","topic":"%1$s","groupName":"%2$s","consumerGroup":"%2$s",
                "consumeEnable":true,"strategyName":"AVG","messageModel":"CLUSTERING",
                "mqSet":[{"brokerName":"g1","topic":"%1$s","queueId":0}],"subscriptionData":{"topic":"%1$s","subString":"*"},
                "consumerDataSet":[{"groupName":"%2$s","subscriptionDataSet":[{"topic":"%1$s","subString":"*"}]}]}""".formatted(target.topic, target.group);
        RemotingSocket.ReceivedFrame response = code == RequestCode.SEND_BATCH
                ? socket.call(code.number(), fields, RemotingSocket.batchOf(1))
                : socket.call(code.number(), fields, body);
        return new Exchange(
                "remoting/" + code,
                fields.toString(),
                "result " + response.code() + " " + response.remark() + response.fields()
                        + response.body().toStringUtf8());
    }
}
