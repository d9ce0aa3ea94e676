using ActorBroker.Model;
using ActorBroker.Mqtt.Core;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Reads each new record of all streams once for this node.</summary>
internal sealed class MessageTail(EngineContext context, IMessageLogs logs, ITailObserver observer)
{
    private const int SyncTimeoutMs = 10_000;
    private const int RetryMs = 200;

    private readonly Dictionary<int, (string Reason, long SinceMs)> failures = [];
    private readonly Dictionary<int, StreamMark> marks = [];
    private readonly HashSet<int> diverged = [];
    private Dictionary<string, LogStream[]> open = [];
    private Func<LogStream, LogPosition?>? findStart;
    private int[] closed = [];
    private long[] positions = [];
    private TailPositions? view;
    private TaskCompletionSource<long[]>? nextSync;
    private bool isSyncing;

    /// <summary>Gets the registered streams, by number.</summary>
    public IReadOnlyList<LogStream> Streams { get; private set; } = [];

    public TailPositions View => view ??= new(Streams, closed, [.. positions]);

    public TailOrder Order => field ??= new(context, logs, this);

    public bool IsStarted => findStart is not null;

    /// <summary>Gets a description of the reads that have been failing for a while.</summary>
    public IEnumerable<string> Problems => failures.Where(failure => context.UptimeMs - failure.Value.SinceMs >= SyncTimeoutMs)
        .Select(failure => $"subscribers get no messages from {Streams[failure.Key].ToPartition()}: {failure.Value.Reason}");

    /// <summary>Gets the positions whose leader epochs are known, by stream.</summary>
    public IReadOnlyDictionary<int, StreamMark> Marks => marks;

    /// <summary>Gets the positions below which a log has diverged. Their streams wait for the coordinator to close them.</summary>
    public StreamMark[]? Diverged => diverged.Count == 0 ? null : [.. diverged.Select(stream => marks[stream])];

    /// <summary>Returns the position that the retained messages have reached in a stream; null if it has no epoch.</summary>
    public StreamMark? FirstMarkOf(LogStream stream) => findStart?.Invoke(stream) is { LeaderEpoch: >= 0 } at && at.Offset >= stream.Start
        ? new(stream.Number, at.LeaderEpoch, at.Offset)
        : null;

    /// <summary>Returns the open streams of a Kafka topic, by partition.</summary>
    public LogStream[] StreamsOf(string topic) => open.GetValueOrDefault(topic, []);

    /// <summary>Returns the offset of the next record of a stream.</summary>
    public long PositionOf(int stream) => stream < positions.Length ? positions[stream] : 0;

    /// <summary>Returns the offset at which this node starts, or has started, to read a stream.</summary>
    public long StartOf(LogStream stream) => Math.Max(stream.Start, findStart?.Invoke(stream)?.Offset ?? 0);

    /// <summary>Returns all positions. The array must not be changed.</summary>
    public long[] Snapshot() => View.Positions;

    /// <param name="start">Returns the offset up to which a stream needs no replay; null if that is unknown.</param>
    public void Start(Func<LogStream, LogPosition?> start)
    {
        findStart = start;
        Follow(Streams);
    }

    /// <summary>Adopts the coordinator's list of streams.</summary>
    public void Follow(IReadOnlyList<LogStream> streams)
    {
        if (streams.Zip(Streams).Any(static pair => IdentityOf(pair.First) != IdentityOf(pair.Second)))
        {
            context.Fail(new InvalidOperationException($"The topic {context.Options.SessionTopic} was replaced."));
            return;
        }

        // A message from a former coordinator can arrive late.
        if (streams.Count < Streams.Count || streams.Zip(Streams).Any(static pair => pair is ({ End: null }, { End: not null })))
        {
            return;
        }

        view = null;
        (Streams, closed) = (streams, [.. streams.Where(static stream => stream.End is not null).Select(static stream => stream.Number)]);
        open = streams.Where(static stream => stream.End is null).GroupBy(static stream => stream.Topic)
            .ToDictionary(static same => same.Key, static same => same.OrderBy(static stream => stream.Partition).ToArray());
        if (findStart is not null)
        {
            var added = streams.Skip(positions.Length).ToList();
            (positions, view) = ([.. positions, .. added.Select(StartOf)], null);
            added.ForEach(stream => context.Run(ReadAsync(stream.Number)));
        }
    }

    /// <summary>Waits until every record that was acknowledged before the call has been applied, or for a few seconds.</summary>
    /// <remarks>Concurrent calls share their requests.</remarks>
    /// <returns>The offsets that were reached of those at which the streams ended. The array must not be changed.</returns>
    public Task<long[]> SyncAsync()
    {
        var done = (nextSync ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        if (!isSyncing)
        {
            context.Run(ServeSyncsAsync());
        }

        return done;
    }

    private static LogStream IdentityOf(LogStream stream) => stream with { End = null, TopicId = default, After = null };

    private bool IsRead(LogStream stream) => positions[stream.Number] >= stream.End;

    private async Task ServeSyncsAsync()
    {
        for (isSyncing = true; nextSync is { } round;)
        {
            nextSync = null;
            var ends = Streams.Take(positions.Length).Select(stream => (stream.Number, End: FindEndAsync(stream))).ToList();
            await context.UntilAsync(
                () => ends.TrueForAll(one => one.End.IsCompletedSuccessfully && positions[one.Number] >= one.End.Result), SyncTimeoutMs);
            round.SetResult([.. ends.Select(one => Math.Min(positions[one.Number], one.End.IsCompletedSuccessfully ? one.End.Result : 0))]);
        }

        isSyncing = false;
    }

    private async Task<long> FindEndAsync(LogStream stream)
    {
        try
        {
            // A partition that has been unavailable for long must not delay every subscription.
            return failures.TryGetValue(stream.Number, out var failure) && context.UptimeMs - failure.SinceMs >= SyncTimeoutMs
                ? 0
                : stream.End ?? await logs.FindEndAsync(stream.ToPartition(), isStable: true);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    private async Task ReadAsync(int number)
    {
        // A stream continues the earlier ones of its partition.
        var partition = Streams[number].ToPartition();
        await context.UntilAsync(() => Streams.Take(number).All(earlier => earlier.ToPartition() != partition || IsRead(earlier)));
        await Order.ReachAsync(number, Streams[number].After ?? []);
        if (FirstMarkOf(Streams[number]) is { } first)
        {
            marks[number] = first;
        }

        while (!IsRead(Streams[number]))
        {
            var startedMs = context.UptimeMs;
            try
            {
                var block = await ReadNextAsync(number);
                failures.Remove(number);
                if (block.LeaderEpoch >= 0)
                {
                    marks[number] = new(number, block.LeaderEpoch, block.End);
                }
                else
                {
                    marks.Remove(number);
                }

                await ApplyAsync(number, block);
            }
            catch (IOException error)
            {
                failures[number] = (error.Message, failures.TryGetValue(number, out var earlier) ? earlier.SinceMs : startedMs);
                await context.DelayAsync(RetryMs);
            }
        }

        failures.Remove(number);
        diverged.Remove(number);
        marks.Remove(number);
    }

    /// <summary>Passes on a block, in parts if some of its messages must wait for other streams.</summary>
    private async Task ApplyAsync(int number, LogBlock block)
    {
        Order.Observe(block);
        while (positions[number] < block.End && !IsRead(Streams[number]))
        {
            var blocked = Order.FindBlocked(block, positions[number]);
            if (blocked?.Position.Offset == positions[number])
            {
                await Order.ReachAsync(number, blocked.Order!.After);
                continue;
            }

            var part = block.Slice(positions[number], blocked?.Position.Offset ?? block.End).Within(Streams[number]);
            observer.Apply(Streams[number], part);
            (positions[number], view) = (part.End, null);
            await observer.ForwardAsync(number, part);
        }
    }

    private async Task<LogBlock> ReadNextAsync(int number)
    {
        // What remains of a closed stream may be in a copy of its topic, which has other epochs.
        var stream = Streams[number];
        var epoch = stream.End is null && marks.TryGetValue(number, out var mark) ? mark.Epoch : LogPosition.NoEpoch;
        var block = await logs.ReadAsync(stream, new(stream.TopicId, epoch, positions[number]), waits: true);
        if (block.End < block.Start)
        {
            diverged.Add(number);
            throw new IOException($"its log was truncated to offset {block.End}, and the coordinator has not confirmed that yet");
        }

        diverged.Remove(number);
        return block.Within(Streams[number]);
    }
}
