using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Streams;

/// <summary>A broker rejected a record, and the thread must roll back to pass it to the error handler.</summary>
internal sealed class RecordRejectedException(Exception cause) : StreamsException($"A broker rejected a record: {cause.Message}", cause);

/// <summary>
/// Passes the output records that brokers reject to the error handler of a stream thread's tasks. Without a transaction,
/// that happens before the next commit. A rejection fails a transaction, so the thread then rolls back, and the record
/// fails in its sink when it is produced again.
/// </summary>
internal sealed class OutputRejections(StreamsOptions options)
{
    private const long TrackingMs = 60_000;

    /// <summary>The number of rollbacks without a recognized record after which a node's results count as nondeterministic.</summary>
    private const int MaxMisses = 3;

    private readonly bool alwaysTracks = !options.IsExactlyOnce && (options.OnError is not null || options.DeadLetterTopic is not null);
    private readonly ConcurrentQueue<Rejection> reported = [];
    private readonly Dictionary<Origin, KnownRejections> known = [];
    private readonly HashSet<(TopicPartition, long)> knownInputs = [];
    private volatile Exception? unskippable;
    private volatile bool hasRecentRejection;
    private long trackUntilMs;

    /// <summary>
    /// Gets whether each record has a delivery callback. That costs time, so it usually starts with a rejection. It changes
    /// only while no record is in flight.
    /// </summary>
    public bool IsTracking => alwaysTracks || hasRecentRejection;

    /// <summary>Gets the callback for changelog records and dead letters, which no handler may skip.</summary>
    public Action<DeliveryReport> OnEssentialDelivery => field ??= report =>
    {
        if (IsRejection(report.Error))
        {
            unskippable ??= report.Error;
        }
    };

    /// <summary>Returns whether an error concerns the content of a record, and not its topic or producer.</summary>
    public static bool IsRejection(Exception? error) => error is KafkaException
    {
        Error: ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp or ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge,
    };

    /// <summary>Returns the delivery callback for a node's result.</summary>
    /// <exception cref="KafkaException">The record was rejected before a rollback.</exception>
    public Action<DeliveryReport> Track(in ProducerRecord record, StreamTask task, string nodeName)
    {
        var input = task.CurrentRecord;
        var fingerprint = options.IsExactlyOnce ? FingerprintOf(record, input) : 0;
        if (known.Count > 0 && known.TryGetValue(OriginOf(task, nodeName, input), out var earlier)
            && (earlier.Errors.GetValueOrDefault(fingerprint) ?? earlier.ErrorOfAll) is { } error)
        {
            earlier.HasMatched = true;
            throw error;
        }

        return report =>
        {
            if (IsRejection(report.Error))
            {
                reported.Enqueue(new Rejection(task, nodeName, input, fingerprint, report.Error!));
            }
        };
    }

    /// <summary>Returns whether to commit after an input. The cache then emits the same result again, without merging it.</summary>
    public bool CommitsAfter(ConsumeResult input) => knownInputs.Count > 0 && knownInputs.Contains((input.Partition, input.Offset));

    /// <summary>Calls the error handler for the rejections outside transactions. Returns whether there were any.</summary>
    public bool Handle()
    {
        ThrowIfUnskippable();
        var hasHandled = false;
        while (!options.IsExactlyOnce && reported.TryDequeue(out var rejection))
        {
            using var scope = rejection.Task.Resume(rejection.Input);
            rejection.Task.HandleProcessingError(rejection.NodeName, rejection.Error);
            hasHandled = true;
        }

        return hasHandled;
    }

    /// <summary>Remembers the rejections of the discarded work. Call it after the producer is closed.</summary>
    public void OnRolledBack(bool wasRejected)
    {
        ThrowIfUnskippable();
        if (wasRejected || !reported.IsEmpty)
        {
            (hasRecentRejection, trackUntilMs) = (true, Environment.TickCount64 + TrackingMs);
        }

        foreach (var group in reported.Where(_ => options.IsExactlyOnce).GroupBy(static r => OriginOf(r.Task, r.NodeName, r.Input)))
        {
            Remember(group.Key, [.. group]);
        }

        reported.Clear();
        foreach (var rejections in known.Values)
        {
            rejections.HasMatched = false;
        }
    }

    public void OnCommitted()
    {
        if (hasRecentRejection)
        {
            hasRecentRejection = Environment.TickCount64 < trackUntilMs;
            foreach (var (origin, _) in known.Where(entry => entry.Value.HasMatched || !hasRecentRejection).ToList())
            {
                known.Remove(origin);
                knownInputs.Remove((origin.Partition, origin.Offset));
            }
        }
    }

    private static Origin OriginOf(StreamTask task, string nodeName, ConsumeResult? input) =>
        new(task.Id, nodeName, input?.Partition ?? new("", 0), input?.Offset ?? -1);

    private static int FingerprintOf(in ProducerRecord record, ConsumeResult? input)
    {
        var hash = default(HashCode);
        hash.Add((record.Topic, record.Key?.Length, record.Value?.Length));
        hash.AddBytes(record.Key.GetValueOrDefault().Span);
        hash.AddBytes(record.Value.GetValueOrDefault().Span);

        // A repeated punctuation has another timestamp.
        hash.Add(input is null ? null : record.TimestampMs);
        return hash.ToHashCode();
    }

    private void Remember(Origin origin, List<Rejection> rejections)
    {
        var earlier = known.GetValueOrDefault(origin) ?? (known[origin] = new());
        rejections.ForEach(rejection => earlier.Errors[rejection.Fingerprint] = rejection.Error);
        knownInputs.Add((origin.Partition, origin.Offset));
        earlier.Misses = earlier.HasMatched ? 0 : earlier.Misses + 1;
        if (earlier.Misses >= MaxMisses)
        {
            var error = rejections[0].Error;
            earlier.ErrorOfAll = origin.Offset >= 0 ? error : throw new StreamsException(
                $"A broker keeps rejecting records of '{origin.NodeName}' that have no input record and differ in each attempt, so the "
                + $"transaction cannot skip them: {error.Message}",
                error);
        }
    }

    private void ThrowIfUnskippable()
    {
        if (unskippable is { } error)
        {
            throw new StreamsException(
                $"A broker rejected a changelog record or a dead letter, which cannot be skipped: {error.Message}. "
                + "Raise the topic's limit, or reject such input earlier, for example with MaxTimestampAhead.",
                error);
        }
    }

    private readonly record struct Origin(StreamTaskId Task, string NodeName, TopicPartition Partition, long Offset);

    private sealed record Rejection(StreamTask Task, string NodeName, ConsumeResult? Input, int Fingerprint, Exception Error);

    /// <summary>The rejected results of one input record in one node.</summary>
    private sealed class KnownRejections
    {
        public Dictionary<int, Exception> Errors { get; } = [];

        /// <summary>Gets or sets the error for every result, if the rejected result cannot be recognized.</summary>
        public Exception? ErrorOfAll { get; set; }

        public bool HasMatched { get; set; }

        public int Misses { get; set; }
    }
}
