using System.Text.Json;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Engine;
using ActorBroker.History;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Node.Lag;
using ActorBroker.Node.Status;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Streams;
using ActorBroker.Server;
using ActorBroker.Server.Tracking;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node.Figures;

/// <summary>Where the figures come from.</summary>
/// <param name="Node">The parent of the node's parts.</param>
/// <param name="Connections">How many clients are connected.</param>
/// <param name="Quotas">What clients use of theirs.</param>
/// <param name="Report">How far the node is.</param>
internal sealed record FiguresSource(ActorSystem System, IActorRef Node, Broker Broker, GroupCoordinators Groups, NodeShares Shares, Func<int> Connections, Func<IReadOnlyList<QuotaFigures>> Quotas, Func<NodeReport> Report);

/// <summary>
/// What the consoles of the cluster want to know of this node. It looks every ten seconds, and more often in its first minute, at what the node leads and coordinates, and remembers that; everything else is looked up for a question.
/// </summary>
internal sealed class NodeFigures : IAsyncDisposable
{
    /// <summary>So many looks after the start come sooner than the usual ones: whoever has just begun wants to see something.</summary>
    private const int FirstLooks = 30;

    private static readonly TimeSpan FirstInterval = TimeSpan.FromSeconds(2);

    private readonly FiguresSource source;
    private readonly BrokerOptions options;
    private readonly ClientMetricsTable? clients;
    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly TimeProvider historyClock;
    private readonly TrafficMeter traffic;
    private readonly LiveTraffic live;
    private readonly RecentTopicRates recent;
    private readonly ClusterBacklogs backlogs;
    private readonly bool hasConsole;
    private readonly GroupReporter reporter;
    private readonly ITimer timer;
    private readonly CancellationTokenSource stopping = new();
    private volatile Task looking = Task.CompletedTask;
    private TimeSpan usedBefore = Environment.CpuUsage.TotalTime;
    private long lookedAt;
    private int looks;
    private SeriesStore? history;
    private bool isHistoryFailing;
    private readonly long startedMs;
    private volatile Found last = new([], 0);

    /// <param name="clients">What clients push; null where nobody keeps it.</param>
    /// <param name="hasConsole">Whether to store the history.</param>
    public NodeFigures(FiguresSource source, ClientMetricsTable? clients, bool hasConsole, ILogger logger, Clocks clocks)
    {
        this.hasConsole = hasConsole;

        // The console queries the history by the services' clock, which a test can move.
        (this.source, this.clients, this.logger, time, historyClock) = (source, clients, logger, clocks.Waits, clocks.Policy);
        var (cluster, partitions) = (source.Broker.Cluster, source.Broker.Partitions);
        options = source.Broker.Live.Started;
        Peers = new NodePeers(
            source.System, options.Node.Id,
            () => cluster.Image.Brokers.Values.Where(static broker => !broker.Fenced).Select(static broker => broker.Id),
            new ImagePeers(cluster).AddressOf, AnswerAsync);
        traffic = new TrafficMeter(partitions, time);
        live = new LiveTraffic(partitions, time);
        recent = new RecentTopicRates(partitions, time);
        source.Broker.TopicClients = options.Console.MaxTopicClients is > 0 and var max ? new TopicClientTable(max, time) : null;
        backlogs = new ClusterBacklogs(options.Node.Id, cluster, partitions, Peers.AskAsync, clocks.Policy);
        Lag = new LagMonitor(source.Groups, new PositionReader(cluster, source.Groups, source.Shares, options.Queues), backlogs, clocks);
        reporter = new GroupReporter(cluster, source.Groups, time);
        history = hasConsole ? OpenHistory(options.Console.HistoryMaxSeries, options.Storage.DataDirs[0]) : null;
        lookedAt = time.GetTimestamp();
        startedMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var interval = hasConsole ? FirstInterval : TimeSpan.FromMilliseconds(SeriesStore.StepMs);
        timer = time.CreateTimer(static self => ((NodeFigures)self!).Look(), this, hasConsole ? TimeSpan.Zero : interval, interval);
    }

    public NodePeers Peers { get; }

    public LagMonitor Lag { get; }

    public MemoryBudget? Memory { get; init; }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await timer.DisposeAsync().ConfigureAwait(false);
        await looking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.Dispose();
        Lag.Dispose();
        history?.Dispose();
    }

    /// <summary>Returns the value of <see cref="NodeUsage.EntryName"/>. It reads from the logs.</summary>
    public NodeUsage DescribeUsage(Visibility visible)
    {
        var topics = recent.Read().Where(topic => visible.Topic(topic.Topic)).ToList();
        var clients = source.Broker.TopicClients?.Read(null);
        var sampled = topics.Where(topic => !TopicName.IsInternal(topic.Topic) && visible.Records(topic.Topic));
        return new(
            topics, clients is null ? null : clients with { Clients = [.. clients.Clients.Where(client => visible.Topic(client.Topic))] },
            HotKeySampler.Sample(source.Broker.Partitions, sampled));
    }

    private async Task<NodeAnswer> AnswerAsync(NodeQuestion question)
    {
        var now = last;
        return new NodeAnswer(options.Node.Id.Value)
        {
            Process = question.Process ? ProcessOf(now) : null,
            Topics = question.Traffic ? live.Look(now.Topics) : null,
            Groups = question.Traffic ? [.. GroupTotals()] : null,
            Actors = question.Actors ? [.. MailboxLoad.Of(source.System, source.Node).Select(static load => new PartFigures(load.Part, load.Actors, load.Waiting)).OrderBy(static part => part.Path, StringComparer.Ordinal)] : null,
            Quotas = question.Quotas ? source.Quotas() : null,
            Memory = question.Quotas && Memory is not null ? MemoryReport.Of(Memory) : null,
            Clients = question.Clients ? clients?.All ?? [] : null,
            TopicClients = question.TopicClients is { } query ? source.Broker.TopicClients?.Read(query.Topic) : null,
            GroupReport = question.Group is { } group ? JsonSerializer.Serialize(await reporter.ReportAsync(group).ConfigureAwait(false), NodeReportJson.Default.GroupReport) : null,
            Segments = question.SegmentsOf is { } topic ? source.Broker.Partitions.All.Where(partition => partition.IsServing && partition.Id.Topic == topic).ToDictionary(static partition => partition.Id.Partition, static partition => partition.SegmentCount) : null,
            Acquired = question.SharedBy is { } shared ? await AcquiredAsync(shared).ConfigureAwait(false) : null,
            Ends = question.Ends is { } ends ? [.. ends.Select(EndOf)] : null,
            Backlogs = question.Backlogs is { } queries ? await Task.Run(() => backlogs.ReadLed(queries)).ConfigureAwait(false) : null,
            Series = question.Series is { Count: > 0 and <= 10_000, StepMs: > 0 } series ? await Task.Run(() => Read(series)).ConfigureAwait(false) : null,
        };
    }

    private async Task<IReadOnlyList<AcquiredFigures>> AcquiredAsync(string group)
    {
        var counted = await source.Shares.Partitions.CountAcquiredAsync(group).ConfigureAwait(false);
        var image = source.Broker.Cluster.Image;
        return [.. counted.Where(one => image.FindVisibleTopic(one.Partition.TopicId) is not null).Select(one => new AcquiredFigures(image.FindTopic(one.Partition.TopicId)!.Name, one.Partition.Partition, one.Records))];
    }

    private IEnumerable<GroupFigures> GroupTotals() =>
        from lag in Lag.Latest
        where lag.Report.Partitions.Count > 0
        let topics = lag.Report.Partitions.Where(static one => one.Records is not null)
            .AggregateBy(static one => one.Partition.Topic, 0L, static (sum, one) => sum + one.Records!.Value)
        select new GroupFigures(lag.Report.GroupId, lag.Records, topics.ToDictionary());

    private long EndOf(PartitionName name) => KnownEnd.Of(source.Broker.Partitions.Find(name.Topic, name.Partition)).Value;

    private ProcessFigures ProcessOf(Found now)
    {
        var status = source.Report();
        return new ProcessFigures(
            status.Version, now.CpuPercent, Environment.WorkingSet, source.Connections(), startedMs, status.Phase.ToString(),
            status.Directories.Sum(static directory => directory.Logs), status.Directories.Sum(static directory => directory.OpenedLogs));
    }

    /// <summary>Looks, unless the last look still goes on.</summary>
    private void Look()
    {
        if (++looks == FirstLooks)
        {
            var usual = TimeSpan.FromMilliseconds(SeriesStore.StepMs);
            timer.Change(usual, usual);
        }

        if (looking.IsCompleted)
        {
            looking = LookAsync();
        }
    }

    private async Task LookAsync()
    {
        try
        {
            var (topics, node) = traffic.Look();
            recent.Advance();
            SweepTopicClients();

            // A node that was removed gets no responses, and must not wait for them before it rejoins.
            await Lag.SampleAsync().WaitAsync(stopping.Token).ConfigureAwait(false);
            var (used, at) = (Environment.CpuUsage.TotalTime, time.GetTimestamp());
            var elapsed = time.GetElapsedTime(lookedAt, at);
            last = new Found(topics, elapsed > TimeSpan.Zero ? Math.Round(100 * (used - usedBefore) / elapsed, 1) : 0);
            (usedBefore, lookedAt) = (used, at);
            if (hasConsole)
            {
                Remember(node);
            }
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            // Figures for people: the node goes on without them.
            FiguresTrace.NoLook(logger, e);
        }
    }

    private void SweepTopicClients()
    {
        if (source.Broker.TopicClients is not { IsEmpty: false } table)
        {
            return;
        }

        table.Sweep(static topic => topic.Partitions > 0);
    }

    private SeriesStore? OpenHistory(int maxSeries, string directory)
    {
        var store = maxSeries == 0 ? null : new SeriesStore(directory, maxSeries);
        try
        {
            store?.Open();
            return store;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            store!.Dispose();
            OnHistoryFailed(e);
            return null;
        }
    }

    private void Remember(TopicFigures node)
    {
        try
        {
            history ??= OpenHistory(options.Console.HistoryMaxSeries, options.Storage.DataDirs[0]);
            history?.Add(historyClock.GetUtcNow().ToUnixTimeMilliseconds(), [
                .. SamplesOf("node", node, withSize: false),
                .. Lag.Latest.Where(static lag => lag.Report.Partitions.Count > 0)
                    .Select(static lag => new SeriesSample($"group/{lag.Report.GroupId}", "lag", lag.Records)),
                .. last.Topics.SelectMany(static topic => SamplesOf($"topic/{topic.Topic}", topic, withSize: true)),
            ]);
            isHistoryFailing &= history is null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            OnHistoryFailed(e);
            history?.Dispose();
            history = null;
        }
    }

    /// <summary>Logs the first failure in a row. The next sample reopens the files, since a full disk may have space again.</summary>
    private void OnHistoryFailed(Exception error)
    {
        if (!isHistoryFailing)
        {
            isHistoryFailing = true;
            FiguresTrace.NoHistory(logger, options.Storage.DataDirs[0], error.Message);
        }
    }

    private IReadOnlyList<SeriesPoints> Read(SeriesQuestion question)
    {
        try
        {
            return history?.Read(question) ?? [];
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            return [];
        }
    }

    private static IEnumerable<SeriesSample> SamplesOf(string subject, TopicFigures figures, bool withSize) =>
    [
        new(subject, "bytesIn", figures.BytesIn),
        new(subject, "bytesOut", figures.BytesOut),
        new(subject, "recordsIn", figures.RecordsIn),
        .. withSize ? [new SeriesSample(subject, "size", figures.SizeBytes)] : Array.Empty<SeriesSample>(),
    ];

    /// <summary>What the last look found.</summary>
    private sealed record Found(IReadOnlyList<TopicFigures> Topics, double CpuPercent);
}
