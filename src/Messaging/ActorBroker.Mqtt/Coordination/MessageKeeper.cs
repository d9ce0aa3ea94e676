using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Finds the messages that have been waiting for a whole round, and has them copied. See docs/internals/mqtt.md.</summary>
internal sealed class MessageKeeper(CoordinatorParts parts, SubscriptionIndex index, ClusterSessions sessions)
{
    private const int RoundMs = 1500;
    private const int MaxDeletions = 1000;

    private readonly List<StreamCopier> copiers = [];
    private FilterIndex<WaitingFilter> reported = new();

    /// <summary>The number of rounds in which clean sessions may have finished messages, which no stored state shows.</summary>
    private long reportedRounds;

    public IEnumerable<string> Problems => copiers.Select(static copier => copier.Problem).OfType<string>();

    public async Task RunAsync()
    {
        parts.Writer.Run(DeleteUnusedAsync());
        while (!parts.Writer.IsStopped)
        {
            var matched = index.Snapshot();
            await parts.Context.DelayAsync(RoundMs);

            // A node with sessions holds the logs until it has reported, or is lost.
            var reports = sessions.Runs.Select(one => parts.Links.Find(new(one.Node, one.Run, 0))?.Waiting).ToList();
            if (parts.Context.IsUpgraded && !parts.Writer.IsStopped && !reports.Contains(null))
            {
                StartRound(matched, [.. reports.OfType<WaitingReport>()]);
            }
        }
    }

    private void StartRound(long[] matched, List<WaitingReport> reports)
    {
        var filters = reports.SelectMany(static report => report.Filters).ToList();
        reportedRounds += reported.Count > 0 ? 1 : 0;
        reported = new();
        filters.ForEach(filter => reported.Add(filter.Filter, filter));

        var version = parts.Writer.Batches + reportedRounds + index.Expirations;
        (long First, long End)[]? spans = null;
        foreach (var stream in parts.Store.Tail.Streams.Take(matched.Length))
        {
            var number = stream.Number;
            if (number == copiers.Count)
            {
                copiers.Add(new(parts, number, IsWaiting));
            }

            var routed = reports.Select(report => report.Positions.ElementAtOrDefault(number)).Append(matched[number]).Min();
            var end = Math.Min(routed, stream.End ?? long.MaxValue);

            // Until the index has passed the copies, it does not know which of them are needed.
            if (matched[number] >= parts.Copies.EndOf(number) && copiers[number].HasWork(end, version))
            {
                spans ??= Survey(matched, filters);
                parts.Writer.Run(copiers[number].RunAsync(spans[number], end, version));
            }
        }
    }

    /// <summary>Renews the pins, and returns for each stream a range that covers its waiting messages.</summary>
    private (long First, long End)[] Survey(long[] matched, List<WaitingFilter> filters)
    {
        var spans = Array.ConvertAll(matched, static _ => (First: long.MaxValue, End: 0L));
        parts.Pins.Reset(matched);
        foreach (var session in sessions.All)
        {
            parts.Pins.Add(session);
            IncludeAll(session.Backlog);
        }

        foreach (var group in index.Groups)
        {
            group.Returned.ToList().ForEach(parts.Pins.Add);
            IncludeAll(group.Backlog);
        }

        foreach (var (stream, offset) in parts.Pins.Positions)
        {
            Include(stream, offset, offset + 1);
        }

        filters.ForEach(filter => Include(filter.Stream, filter.First, filter.End));
        return spans;

        void IncludeAll(OffsetBacklog backlog)
        {
            for (var next = 0; backlog.FirstFrom(next) is { } range; next = range.Stream + 1)
            {
                Include(range.Stream, range.First, backlog.CopiedEndOf(range.Stream));
            }
        }

        void Include(int stream, long first, long end)
        {
            if (stream < spans.Length)
            {
                spans[stream] = (Math.Min(spans[stream].First, first), Math.Max(spans[stream].End, end));
            }
        }
    }

    private bool IsWaiting(MqttMessage message) =>
        parts.Pins.Positions.Contains(message.Position) || (message.Qos > 0 && (index.IsWaiting(message) || IsReported(message)));

    private bool IsReported(MqttMessage message) => reported.Match(message.Topic).Exists(filters => filters.Any(filter =>
        filter.Stream == message.Position.Stream && filter.First <= message.Position.Offset && message.Position.Offset < filter.End));

    private async Task DeleteUnusedAsync()
    {
        for (var unused = parts.Copies.Unused; !parts.Writer.IsStopped; await parts.Context.DelayAsync(RoundMs))
        {
            if (unused.Take(MaxDeletions).ToList() is not [_, ..] ids)
            {
                continue;
            }

            try
            {
                await parts.Store.Logs.DeleteCopiesAsync(ids);
                unused.RemoveRange(0, ids.Count);
                await parts.Writer.DecideAsync(() => ids.ForEach(parts.Copies.Forget));
            }
            catch (IOException)
            {
                // The next round repeats it.
            }
        }
    }
}
