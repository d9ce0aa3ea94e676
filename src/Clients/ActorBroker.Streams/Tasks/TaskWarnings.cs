using System.Runtime.InteropServices;
using ActorBroker.Client;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams;

/// <summary>Logs what makes a task's results incomplete. Each kind of warning appears at most once a minute for each node.</summary>
internal sealed class TaskWarnings(StreamTask task)
{
    private const long IntervalMs = 60_000;
    private const long HourMs = 3_600_000;

    /// <summary>The number of an input's keys that are all checked, and the distance between the checks after them.</summary>
    private const int KeyCheckRecords = 250;

    private readonly ILogger log = StreamsTrace.Create(task.Environment.Options);
    private readonly Dictionary<(string Node, string Kind), (long NextMs, long Omitted)> limits = [];

    /// <summary>Gets the stream time up to which <see cref="CheckStreamTime"/> has nothing to report.</summary>
    public long PlausibleTimeMs { get; private set; }

    public void Dropped(string nodeName, DropReason reason, ConsumeResult? input, long timestampMs)
    {
        var text = Describe(reason);
        if (IsDue(nodeName, text, out var omitted))
        {
            StreamsTrace.RecordDropped(log, task.Id, nodeName, text, Describe(input), timestampMs, task.StreamTimeMs, omitted);
        }
    }

    public void LimitReached(string nodeName, string problem)
    {
        if (IsDue(nodeName, problem, out _))
        {
            StreamsTrace.LimitReached(log, task.Id, nodeName, problem);
        }
    }

    public void CheckStreamTime(ConsumeResult input, bool hasState)
    {
        var nowMs = task.WallClockMs;
        PlausibleTimeMs = hasState && task.Environment.HasRealClock ? nowMs + HourMs : long.MaxValue;
        if (task.StreamTimeMs > PlausibleTimeMs && IsDue("", nameof(CheckStreamTime), out _))
        {
            StreamsTrace.TimeInFuture(log, task.Id, task.StreamTimeMs, (task.StreamTimeMs - nowMs) / HourMs, Describe(input));
        }
    }

    /// <summary>Reports an input's first sampled key that is not in its partition.</summary>
    public void CheckKey(TaskInput input, ConsumeResult record)
    {
        var suffix = input.Source.WindowSuffixLength;
        if (record.Key is not { } key || key.Length < suffix)
        {
            return;
        }

        input.NextKeyCheckOffset = ++input.CheckedKeys < KeyCheckRecords ? 0 : record.Offset + KeyCheckRecords;
        var (partitioner, actual) = (task.Partitioner, record.Partition.Partition);
        var count = task.Environment.PartitionCountOf!(record.Partition.Topic);
        if (count > actual && partitioner.PartitionOf(key.Span[..^suffix], count) is var expected && expected != actual)
        {
            var advice = Advise(key[..^suffix], actual, count);
            StreamsTrace.KeyInWrongPartition(log, record.Offset, record.Partition, expected, partitioner, advice);
            input.NextKeyCheckOffset = long.MaxValue;
        }
    }

    private static string Advise(ReadOnlyMemory<byte> key, int partition, int count) =>
        Array.FindAll(KeyPartitions.Hashes, hash => hash.PartitionOf(key.Span, count) == partition) is [_, ..] matches
            ? $"The key matches the partitioner {string.Join(" or ", matches)}: set the option Partitioner, or repartition the topic."
            : "Repartition the topic, unless all joined topics are partitioned alike.";

    private static string Describe(ConsumeResult? input) =>
        input is null ? "no input record" : $"offset {input.Offset} of {input.Partition}";

    private static string Describe(DropReason reason) => reason switch
    {
        DropReason.NullKey => "its key is null",
        DropReason.NullValue => "its value is null",
        DropReason.NullForeignKey => "its foreign key is null",
        DropReason.NegativeTimestamp => "the timestamp extractor returned a negative time",
        DropReason.WindowClosed => "it is late for a window that has closed; a longer grace period would accept it",
        DropReason.Expired => "it is late and older than the store's retention",
        _ => "the versioned table already has a later version of its key",
    };

    private bool IsDue(string nodeName, string kind, out long omitted)
    {
        omitted = 0;
        if (!log.IsEnabled(LogLevel.Warning))
        {
            return false;
        }

        var nowMs = task.WallClockMs;
        ref var limit = ref CollectionsMarshal.GetValueRefOrAddDefault(limits, (nodeName, kind), out _);
        if (nowMs < limit.NextMs)
        {
            limit.Omitted++;
            return false;
        }

        (omitted, limit) = (limit.Omitted, (nowMs + IntervalMs, 0));
        return true;
    }
}
