package io.argosy.server.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.wire.protocol.KnownClient;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A request or response of RocketMQ's remoting protocol.
 *
 * <p>The binary header has this layout, in bytes: code (2), language (1), version (2), opaque (4), flag (4), remark (4
 * + n), all fields (4 + n), each as name (2 + n) and value (4 + n).
 *
 * @param hasBinaryHeader whether the header is binary instead of JSON; a response has the format of its request
 * @param code the request code or response code
 * @param language the sender's language, as numbered by {@link ClientLanguageCodes}
 * @param version the number that stands for the sender's RocketMQ version
 * @param opaque the number that matches a response with its request
 * @param remark the error text; empty if there is none
 * @param fields the header fields, which depend on the code
 */
public record RemotingFrame(
        boolean hasBinaryHeader,
        int code,
        int language,
        int version,
        int opaque,
        int flag,
        String remark,
        Map<String, String> fields,
        ByteString body) {

    /**
     * The version number that this server puts into its frames, which stands for RocketMQ 5.3.3. Clients do not use
     * newer features with a server that reports a low version.
     */
    static final int SERVER_VERSION = 479;

    /** The size of the two numbers that begin a frame: its length and the length of its header. */
    static final int LENGTH_PREFIX_BYTES = 8;

    /** The fixed-length part of a binary header, including the lengths of the remark and of the named fields. */
    private static final int BINARY_HEADER_FIXED_BYTES = 21;

    private static final int MEMORY_OVERHEAD_BYTES = 500;
    /** Holds the header fields of a signed send without growing. */
    private static final int FIELD_MAP_CAPACITY = 32;

    private static final int RESPONSE_FLAG = 1;
    private static final int ONE_WAY_FLAG = 2;
    private static final int HEADER_LENGTH_MASK = 0xff_ffff;

    /**
     * The full names of the header fields that compact send and reply requests abbreviate to one letter. Index 0 is the
     * field {@code a}, index 1 is {@code b}, and so on.
     */
    private static final List<String> FULL_FIELD_NAMES = List.of(
            "producerGroup",
            "topic",
            "defaultTopic",
            "defaultTopicQueueNums",
            "queueId",
            "sysFlag",
            "bornTimestamp",
            "flag",
            "properties",
            "reconsumeTimes",
            "unitMode",
            "maxReconsumeTimes",
            "batch",
            "bname");

    /**
     * Returns the header fields under their full names. Compact send and reply requests abbreviate each name to one
     * letter, and those names are expanded.
     */
    Map<String, String> headerFieldsWithExpandedNames() {
        if (!RequestCode.isSend(this) || RequestCode.SEND.matches(this) || RequestCode.REPLY.matches(this)) {
            return fields;
        }
        Map<String, String> named = new HashMap<>(FIELD_MAP_CAPACITY);
        fields.forEach((name, value) -> {
            int at = name.length() == 1 ? name.charAt(0) - 'a' : -1;
            named.put(at >= 0 && at < FULL_FIELD_NAMES.size() ? FULL_FIELD_NAMES.get(at) : name, value);
        });
        return named;
    }

    /** Estimates the memory that this request frame uses until it is answered, excluding its body. */
    long retainedBytes() {
        long bytes = MEMORY_OVERHEAD_BYTES;
        for (Map.Entry<String, String> field : fields.entrySet()) {
            bytes += field.getKey().length() + field.getValue().length();
        }
        return bytes;
    }

    public static RemotingFrame request(
            int code, int opaque, boolean oneWay, Map<String, String> fields, ByteString body) {
        return new RemotingFrame(false, code, 0, SERVER_VERSION, opaque, oneWay ? ONE_WAY_FLAG : 0, "", fields, body);
    }

    public RemotingFrame response(int result, String reason, Map<String, String> results, ByteString content) {
        return new RemotingFrame(
                hasBinaryHeader, result, 0, SERVER_VERSION, opaque, RESPONSE_FLAG, reason, results, content);
    }

    /** Returns a copy without the body and error text, and with only the header fields in {@code names}. */
    RemotingFrame withOnlyHeaderFields(Set<String> names) {
        Map<String, String> kept = new HashMap<>(fields);
        kept.keySet().retainAll(names);
        return new RemotingFrame(hasBinaryHeader, code, language, version, opaque, flag, "", kept, ByteString.EMPTY);
    }

    public boolean isResponse() {
        return (flag & RESPONSE_FLAG) != 0;
    }

    public boolean isOneWay() {
        return (flag & ONE_WAY_FLAG) != 0;
    }

    public KnownClient client() {
        return KnownClient.ofRemoting(ClientLanguageCodes.nameOf(language), ClientLanguageCodes.versionName(version));
    }

    public boolean hasSameClientLibrary(RemotingFrame other) {
        return language == other.language && version == other.version;
    }

    /** Extracts the header length from the second 32-bit word of a frame. */
    public static int headerBytes(int headerLengthWord) {
        return headerLengthWord & HEADER_LENGTH_MASK;
    }

    /** Returns whether a frame's second 32-bit word announces a binary header instead of a JSON header. */
    static boolean isBinary(int headerLengthWord) {
        return headerLengthWord >>> 24 == 1;
    }

    /**
     * Decodes a frame's header, and returns the frame with an empty body.
     *
     * @param headerLengthWord the frame's second 32-bit word, which holds the header's format and length
     * @throws IllegalArgumentException if the header is malformed
     */
    public static RemotingFrame decode(int headerLengthWord, ByteBuffer header) {
        int form = headerLengthWord >>> 24;
        try {
            if (isBinary(headerLengthWord)) {
                // Copy the whole header out of the network buffer at once, which is cheaper than one copy for each
                // field.
                byte[] bytes = new byte[header.remaining()];
                header.get(bytes);
                return decodeBinary(ByteBuffer.wrap(bytes));
            }
            if (form == 0) {
                return decodeJson(UTF_8.decode(header).toString());
            }
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("the header of a frame ends early", e);
        }
        throw new IllegalArgumentException("unknown form of header " + form);
    }

    private static RemotingFrame decodeJson(String text) {
        RemotingJson header = RemotingJson.parse(text);
        return new RemotingFrame(
                false,
                (int) header.getLong("code"),
                ClientLanguageCodes.codeOf(header.text("language").orElse("")),
                (int) header.getLong("version"),
                (int) header.getLong("opaque"),
                (int) header.getLong("flag"),
                header.text("remark").orElse(""),
                header.getObject("extFields").toStringMap(),
                ByteString.EMPTY);
    }

    private static RemotingFrame decodeBinary(ByteBuffer header) {
        int code = header.getShort();
        int language = header.get();
        int version = header.getShort();
        int opaque = header.getInt();
        int flag = header.getInt();
        String remark = readString(header, header.getInt());
        int end = header.getInt() + header.position();
        Map<String, String> fields = new LinkedHashMap<>(FIELD_MAP_CAPACITY);
        while (header.position() < end) {
            String name = readString(header, header.getShort());
            fields.put(name, readString(header, header.getInt()));
        }
        return new RemotingFrame(true, code, language, version, opaque, flag, remark, fields, ByteString.EMPTY);
    }

    /**
     * Reads a UTF-8 string of the given length in bytes.
     *
     * @param in a buffer that wraps a whole array
     */
    @SuppressWarnings("ByteBufferBackingArray")
    private static String readString(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        String text = new String(in.array(), in.position(), length, UTF_8);
        in.position(in.position() + length);
        return text;
    }

    public RemotingFrame withBody(ByteString content) {
        return new RemotingFrame(hasBinaryHeader, code, language, version, opaque, flag, remark, fields, content);
    }

    /** Encodes everything that precedes the body: the frame length, the header length and the header. */
    public byte[] encodePrefixAndHeader() {
        byte[] header = hasBinaryHeader ? encodeBinary() : encodeJson().getBytes(UTF_8);
        return ByteBuffer.allocate(LENGTH_PREFIX_BYTES + header.length)
                .putInt(Integer.BYTES + header.length + body.size())
                .putInt((hasBinaryHeader ? 1 << 24 : 0) | header.length)
                .put(header)
                .array();
    }

    private String encodeJson() {
        StringBuilder out = new StringBuilder(160);
        out.append("{\"code\":").append(code).append(",\"extFields\":{");
        String comma = "";
        for (Map.Entry<String, String> field : fields.entrySet()) {
            out.append(comma);
            RemotingJson.appendQuoted(out, field.getKey()).append(':');
            RemotingJson.appendQuoted(out, field.getValue());
            comma = ",";
        }
        out.append("},\"flag\":").append(flag);
        out.append(",\"language\":\"JAVA\",\"opaque\":").append(opaque);
        if (!remark.isEmpty()) {
            RemotingJson.appendQuoted(out.append(",\"remark\":"), remark);
        }
        return out.append(",\"serializeTypeCurrentRPC\":\"JSON\",\"version\":")
                .append(version)
                .append('}')
                .toString();
    }

    private byte[] encodeBinary() {
        byte[][] texts = new byte[2 * fields.size()][];
        int count = 0;
        int fieldsBytes = 0;
        for (Map.Entry<String, String> field : fields.entrySet()) {
            byte[] name = field.getKey().getBytes(UTF_8);
            byte[] value = field.getValue().getBytes(UTF_8);
            texts[count++] = name;
            texts[count++] = value;
            fieldsBytes += Short.BYTES + name.length + Integer.BYTES + value.length;
        }
        byte[] text = remark.getBytes(UTF_8);
        ByteBuffer out = ByteBuffer.allocate(BINARY_HEADER_FIXED_BYTES + text.length + fieldsBytes)
                .putShort((short) code)
                .put((byte) language)
                .putShort((short) version)
                .putInt(opaque)
                .putInt(flag)
                .putInt(text.length)
                .put(text)
                .putInt(fieldsBytes);
        for (int i = 0; i < count; i += 2) {
            out.putShort((short) texts[i].length).put(texts[i]);
            out.putInt(texts[i + 1].length).put(texts[i + 1]);
        }
        return out.array();
    }
}
