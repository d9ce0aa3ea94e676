using ActorBroker.Coordination.Transactions;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Transactions;

/// <summary>A transactional id with a log that commits at once, unless it is told to wait.</summary>
internal sealed class TransactionFixture
{
    public const int TimeoutMs = 60_000;

    private readonly Queue<CoordinatorEffect<TransactionRecord, TransactionReply>.Write> writes = new();
    private readonly Dictionary<RequestToken, TransactionReply> replies = [];
    private readonly TransactionSettings settings;
    private long lastToken;
    private long nextId = 1000;

    public TransactionFixture()
    {
        settings = new TransactionSettings(() => HasIds ? new ProducerId(nextId++) : null, () => Version);
        Core = new TransactionCore("tx", settings);
    }

    public TransactionCore Core { get; private set; }

    public List<TransactionRecord> Log { get; } = [];

    public List<WriteMarkers> Markers { get; } = [];

    public TransactionVersion Version { get; set; } = TransactionVersion.EpochBump;

    /// <summary>Whether the node has producer ids to give away.</summary>
    public bool HasIds { get; set; } = true;

    /// <summary>Whether writes are committed at once.</summary>
    public bool Commits { get; set; } = true;

    public long NowMs { get; set; } = 1_000_000;

    public long? WakeAtMs { get; private set; }

    public bool IsRemoved { get; private set; }

    public TransactionSnapshot Stored => Core.Stored!;

    public ProducerIdentity Producer => new(Stored.ProducerId, Stored.Epoch);

    public static TopicPartition[] Partitions(params int[] partitions) => [.. partitions.Select(static partition => new TopicPartition("t", partition))];

    public TransactionReply.Init Init(ProducerIdentity? known = null, int timeoutMs = TimeoutMs) =>
        Ask<TransactionReply.Init>(token => new TransactionRequest.Init(token, timeoutMs, known ?? ProducerIdentity.None))!;

    public CoordinatorError Add(ProducerIdentity producer, TransactionVersion version, params int[] partitions) =>
        Ask<TransactionReply.AddPartitions>(token => new TransactionRequest.AddPartitions(token, producer, Partitions(partitions), version))!.Error;

    /// <summary>Adds a partition while something else has to come first.</summary>
    /// <returns>The answer, if there is one at once.</returns>
    public TransactionReply? AddLater(ProducerIdentity producer, int partition, out long token)
    {
        var reply = Ask<TransactionReply.AddPartitions>(token => new TransactionRequest.AddPartitions(token, producer, Partitions(partition), TransactionVersion.EpochBump));
        token = lastToken;
        return reply;
    }

    public TransactionReply.Verify Verify(ProducerIdentity producer, params int[] partitions) =>
        Ask<TransactionReply.Verify>(token => new TransactionRequest.Verify(token, producer, Partitions(partitions)))!;

    public TransactionReply.End End(ProducerIdentity producer, bool isCommit, TransactionVersion version) =>
        Ask<TransactionReply.End>(token => new TransactionRequest.End(token, producer, isCommit, version))!;

    /// <summary>The answer; null when it waits for a write.</summary>
    public T? Ask<T>(Func<RequestToken, TransactionRequest> request)
        where T : TransactionReply
    {
        var token = new RequestToken(++lastToken);
        Step(request(token));
        return (T?)replies.GetValueOrDefault(token);
    }

    public TransactionReply? ReplyTo(long token) => replies.GetValueOrDefault(new RequestToken(token));

    /// <summary>The partitions of the last transaction that ended have heard of it.</summary>
    public void Mark(params int[] partitions) => Step(new MarkerEvent.Written(Markers[^1].Producer, Partitions(partitions)));

    public void Step(CoordinatorEvent happened)
    {
        foreach (var effect in Core.Step(happened, NowMs))
        {
            switch (effect)
            {
                case CoordinatorEffect<TransactionRecord, TransactionReply>.Reply reply:
                    replies.Add(reply.Token, reply.Result);
                    break;
                case CoordinatorEffect<TransactionRecord, TransactionReply>.Write write:
                    writes.Enqueue(write);
                    break;
                case CoordinatorEffect<TransactionRecord, TransactionReply>.Start start:
                    Markers.Add((WriteMarkers)start.Task);
                    break;
                case CoordinatorEffect<TransactionRecord, TransactionReply>.WakeAt wake:
                    WakeAtMs = wake.AtMs;
                    break;
                case CoordinatorEffect<TransactionRecord, TransactionReply>.Removed:
                    IsRemoved = true;
                    break;
            }
        }

        if (Commits)
        {
            EndWrites(WriteOutcome.Written);
        }
    }

    public void EndWrites(WriteOutcome outcome)
    {
        while (writes.TryDequeue(out var write))
        {
            if (outcome == WriteOutcome.Written)
            {
                Log.AddRange(write.Records);
            }

            Step(new CoordinatorEvent.WriteCompleted(write.WriteId, outcome));
        }
    }

    /// <summary>Lets time pass until the core asked to be woken.</summary>
    public void Wake()
    {
        NowMs = WakeAtMs!.Value;
        Step(new CoordinatorEvent.Tick());
    }

    /// <summary>Another node becomes coordinator, and reads the log.</summary>
    public void Move()
    {
        Step(new CoordinatorEvent.Unload());
        writes.Clear();
        IsRemoved = false;
        Core = new TransactionCore("tx", settings);
        foreach (var record in Log)
        {
            // The log has no place for it.
            Core.Apply(record.Snapshot is { } snapshot ? record with { Snapshot = snapshot with { LastEpoch = ProducerEpoch.None } } : record);
        }

        Step(new CoordinatorEvent.Loaded());
    }
}
