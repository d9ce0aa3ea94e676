import java.io.*;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.*;

/**
 * A batch as a broker serves it, fetched with Kafka's codecs and none of ours. The digest covers every byte except the leader epoch,
 * which each cluster assigns.
 */
record RawBatch(long baseOffset, long lastOffset, int records, boolean isMarker, String digest) {
    private static final short FETCH_VERSION = 11;
    private static final int LEADER_EPOCH_POSITION = 12;

    /** Reads one replica from an offset up to its high watermark. */
    static List<RawBatch> readAll(Node replica, TopicPartition partition, long offset) throws Exception {
        var batches = new ArrayList<RawBatch>();
        try (var socket = new Socket(replica.host(), replica.port())) {
            socket.setSoTimeout((int) Checks.TIMEOUT.toMillis());
            for (long previous = -1; previous != offset;) {
                previous = offset;
                for (var batch : fetch(socket, partition, offset).batches()) {
                    batch.ensureValid();
                    var bytes = ByteBuffer.allocate(batch.sizeInBytes());
                    batch.writeTo(bytes);
                    bytes.putInt(LEADER_EPOCH_POSITION, 0);
                    var digest = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes.array()));
                    batches.add(new RawBatch(batch.baseOffset(), batch.lastOffset(), batch.countOrNull(), batch.isControlBatch(), digest));
                    offset = batch.nextOffset();
                }
            }
        }
        return batches;
    }

    private static MemoryRecords fetch(Socket socket, TopicPartition partition, long offset) throws IOException {
        var position = new FetchRequestData.FetchPartition()
            .setPartition(partition.partition()).setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
        var topic = new FetchRequestData.FetchTopic().setTopic(partition.topic()).setPartitions(List.of(position));
        var header = new RequestHeader(ApiKeys.FETCH, FETCH_VERSION, "comparison", 0);
        var request = new FetchRequest(new FetchRequestData().setTopics(List.of(topic)), FETCH_VERSION).serializeWithHeader(header);
        var frame = ByteBuffer.allocate(Integer.BYTES + request.remaining()).putInt(request.remaining()).put(request);
        socket.getOutputStream().write(frame.array());

        var input = new DataInputStream(socket.getInputStream());
        var response = (FetchResponse) AbstractResponse.parseResponse(ByteBuffer.wrap(input.readNBytes(input.readInt())), header);
        var data = response.data().responses().get(0).partitions().get(0);
        Checks.requireEqual("fetch of " + partition + " at " + offset + " from " + socket, Errors.NONE, Errors.forCode(data.errorCode()));
        return (MemoryRecords) FetchResponse.recordsOrFail(data);
    }
}
