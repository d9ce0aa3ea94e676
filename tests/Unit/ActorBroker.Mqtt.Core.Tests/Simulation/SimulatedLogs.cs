using ActorBroker.Model;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Records;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>A partition with Kafka's rules for idempotent producers.</summary>
internal sealed class SimulatedPartition
{
    private readonly Dictionary<long, int> sequences = [];

    /// <summary>Gets the records by offset. A marker is null.</summary>
    public List<MqttMessage?> Records { get; } = [];

    /// <summary>Gets or sets the first offset that retention has left. The checks still see the earlier records.</summary>
    public int Start { get; set; }

    public HashSet<long> Compacted { get; } = [];

    public HashSet<string?> Payloads { get; } = [];

    public List<Action> Waiting { get; } = [];

    /// <summary>Gets the offsets at which the earlier leader epochs ended.</summary>
    public List<long> EpochEnds { get; } = [];

    public long Validate(LogPosition position) => EpochEnds.Skip(position.LeaderEpoch < 0 ? int.MaxValue : position.LeaderEpoch)
        .Append(position.Offset).Min();

    public bool TryAppend(long producerId, int sequence, IReadOnlyList<MqttMessage> messages)
    {
        var expected = sequences.GetValueOrDefault(producerId);
        if (expected < 0)
        {
            return false;
        }

        Assert.Equal(expected, sequence);
        sequences[producerId] = sequence + messages.Count;
        Add(messages);
        return true;
    }

    public void Fence(long producerId)
    {
        sequences[producerId] = -1;
        Add([null]);
    }

    public void Add(IEnumerable<MqttMessage?> messages)
    {
        Records.AddRange(messages);
        Payloads.UnionWith(messages.Select(SimulationRun.TextOf));
        var woken = Waiting.ToList();
        Waiting.Clear();
        woken.ForEach(static wake => wake());
    }
}

/// <summary>A node's view of the topic. Requests can fail, and a write can arrive long after its sender has given up or died.</summary>
internal sealed class SimulatedLogs(SimulatedCluster cluster) : IMessageLogs
{
    public Dictionary<(Guid TopicId, int Partition), long> Holds { get; private set; } = [];

    private SimulatedTime Time => cluster.Time;

    public void Hold(IReadOnlyDictionary<(Guid TopicId, int Partition), long> offsets) => Holds = new(offsets);

    public Task<long> WriteCopyAsync(long id, byte[] value) => Call(SimulatedNode.Promise<long>(), () =>
    {
        cluster.Copies.Add(id, value);
        return 0;
    });

    public Task<ReadOnlyMemory<byte>?> ReadCopyAsync(MessageCopy copy) => Call(
        SimulatedNode.Promise<ReadOnlyMemory<byte>?>(),
        () => cluster.Copies.TryGetValue(copy.Id, out var value) ? new ReadOnlyMemory<byte>(value) : default(ReadOnlyMemory<byte>?));

    public Task DeleteCopiesAsync(IReadOnlyList<long> ids) => Call(SimulatedNode.Promise<int>(), () => ids.Count(cluster.Copies.Remove));

    public Task<long> ValidateAsync(TopicPartition partition, LogPosition position) =>
        Call(SimulatedNode.Promise<long>(), () => cluster.Partitions[partition.Partition].Validate(position));

    public Task<LogBlock> ReadAsync(LogStream stream, LogPosition start, bool waits)
    {
        var offset = start.Offset;
        var (partition, result) = (cluster.Partitions[stream.Partition], SimulatedNode.Promise<LogBlock>());
        if (waits && offset >= partition.Records.Count)
        {
            partition.Waiting.Add(Respond);
        }
        else
        {
            Respond();
        }

        return result.Task;

        void Respond() => Call(result, () =>
        {
            if (partition.Validate(start) is var valid && valid < offset)
            {
                return new LogBlock(offset, valid, []);
            }

            if (offset < partition.Start)
            {
                return new LogBlock(offset, partition.Start, []) { IsGone = true };
            }

            var (end, omitted) = (Math.Max(offset, Math.Min(partition.Records.Count, offset + Time.Random.Next(1, 30))), 0);
            List<MqttMessage> messages = [];
            for (var at = offset; at < end; at++)
            {
                if (partition.Records[(int)at] is { } stored && !partition.Compacted.Contains(at))
                {
                    List<RecordHeader> headers = [];
                    MessageOrder.AddHeaders(stored, headers);
                    var record = new SourceRecord(
                        stream.Topic, new(stream.Number, at), stored.TimestampMs, stored.TopicBytes, stored.Payload, headers);
                    messages.Add(MessageOrder.Decode(record, stream.Origin, int.MaxValue, ref omitted)!);
                }
            }

            return new LogBlock(offset, end, [.. messages]) { LeaderEpoch = partition.EpochEnds.Count };
        });
    }

    public Task<long> FindEndAsync(TopicPartition partition, bool isStable) =>
        Call(SimulatedNode.Promise<long>(), () => cluster.Partitions[partition.Partition].Records.Count);

    public Task<long> FindStartAsync(TopicPartition partition) =>
        Call(SimulatedNode.Promise<long>(), () => cluster.Partitions[partition.Partition].Start);

    public TopicFacts? Describe(string topic)
    {
        if (cluster.HasCoordinatorFault && cluster.Nodes.Values.Any(node => node.Logs == this && node.Engine.Coordinator?.IsReady == true))
        {
            cluster.HasCoordinatorFault = false;
            throw new InjectedFaultException();
        }

        return new(Guid.Empty, "origin", cluster.Partitions.Length, new Dictionary<int, long>());
    }

    public Task CreateAsync(string topic) => throw new InvalidOperationException("The topic exists.");

    public Task<long> NewProducerIdAsync() => Call(SimulatedNode.Promise<long>(), () => ++cluster.ProducerIds);

    public Task<MqttAppend> AppendAsync(
        TopicPartition partition, long producerId, int sequence, IReadOnlyList<MqttMessage> messages) =>
        Call(SimulatedNode.Promise<MqttAppend>(), () => messages.Any(static one => one.Payload.Span.StartsWith("bad"u8))
            ? new MqttAppend(-1, new(ReasonCode.PayloadFormatInvalid, "the topic refuses it"))
            : cluster.Partitions[partition.Partition].TryAppend(producerId, sequence, messages)
                ? new MqttAppend(cluster.Partitions[partition.Partition].Records.Count - messages.Count)
                : throw new StaleProducerException("fenced"));

    public Task FenceAsync(TopicPartition partition, long producerId) => Call(SimulatedNode.Promise<bool>(), () =>
    {
        cluster.Partitions[partition.Partition].Fence(producerId);
        return true;
    });

    private Task<T> Call<T>(TaskCompletionSource<T> result, Func<T> execute)
    {
        var isLost = Time.Chance(cluster.RequestLoss);
        if (isLost)
        {
            Time.After(Time.Random.Next(300), () => result.TrySetException(new IOException("timed out")));
        }

        if (!isLost || Time.Chance(0.7))
        {
            Time.After(isLost || Time.Chance(cluster.RequestLoss) ? Time.Random.Next(4000) : Time.Latency(), () =>
            {
                try
                {
                    var value = execute();
                    Time.After(Time.Latency(), () => result.TrySetResult(value));
                }
                catch (IOException error)
                {
                    result.TrySetException(error);
                }
            });
        }

        return result.Task;
    }
}

/// <summary>A compacted topic. An election either commits or discards each write that is in progress.</summary>
internal sealed class SimulatedStateTopic(SimulatedTime time)
{
    private readonly List<(IReadOnlyDictionary<string, byte[]?> Records, TaskCompletionSource<bool> Done)> pending = [];

    public Dictionary<string, byte[]> Values { get; } = [];

    public (int Node, int Epoch) Leader { get; private set; } = (1, 0);

    public long WrittenBytes { get; private set; }

    public void Elect(int node)
    {
        foreach (var (records, done) in pending)
        {
            Apply(time.Chance(0.5) ? records : new Dictionary<string, byte[]?>());
            time.After(time.Random.Next(500), () => done.SetException(new IOException("not the leader")));
        }

        pending.Clear();
        Leader = (node, Leader.Epoch + 1);
    }

    /// <param name="isLeader">Whether the node still believes that it leads in the epoch.</param>
    public IStateLog Open(int epoch, Func<bool> isLeader) => new Log(this, time, epoch, isLeader);

    private void Apply(IReadOnlyDictionary<string, byte[]?> records)
    {
        foreach (var (key, value) in records)
        {
            WrittenBytes += key.Length + (value?.Length ?? 0);
            Values.Remove(key);
            if (value is not null)
            {
                Values[key] = value;
            }
        }
    }

    private sealed class Log(SimulatedStateTopic topic, SimulatedTime time, int epoch, Func<bool> isLeader) : IStateLog
    {
        public bool IsLeader => isLeader();

        public Task<Dictionary<string, byte[]>> LoadAsync()
        {
            var result = SimulatedNode.Promise<Dictionary<string, byte[]>>();
            time.After(time.Latency(), () => _ = topic.Leader.Epoch == epoch
                ? result.TrySetResult(new(topic.Values))
                : result.TrySetException(new IOException("not the leader")));
            return result.Task;
        }

        public Task AppendAsync(IReadOnlyDictionary<string, byte[]?> records)
        {
            var write = (records, Done: SimulatedNode.Promise<bool>());
            if (topic.Leader.Epoch != epoch)
            {
                time.After(time.Random.Next(500), () => write.Done.SetException(new IOException("not the leader")));
                return write.Done.Task;
            }

            topic.pending.Add(write);
            time.After(time.Latency(), () =>
            {
                if (topic.pending.Remove(write))
                {
                    topic.Apply(records);
                    time.After(time.Latency(), () => write.Done.SetResult(true));
                }
            });
            return write.Done.Task;
        }
    }
}
