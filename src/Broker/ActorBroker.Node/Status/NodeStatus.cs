using System.Text;
using System.Text.Json;
using ActorBroker.Coordination;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Node.Status;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Recovery;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node.Status;

/// <summary>Keeps what <c>actorbroker status</c> shows, and answers it from the moment at which the data directories are this node's. Hears what happens to them,
/// and tells another listener. Any thread.</summary>
internal sealed class NodeStatus(BrokerOptions options, IStorageListener inner, ILogger logger, TimeProvider time, Func<SettingsReport>? settings = null) : IStorageListener, IDisposable
{
    private static readonly TimeSpan GroupTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Where the data directories are.</summary>
    public IFileSystem Files { get; init; } = RealFileSystem.Instance;

    /// <summary>Whether commands may ask the node, through a socket in each data directory.</summary>
    public bool HasSockets { get; init; } = true;

    public Func<IReadOnlyList<string>>? ServiceProblems { get; init; }

    private readonly Lock gate = new();
    private readonly SortedDictionary<string, DirectoryReport> directories = new(StringComparer.Ordinal);
    private readonly List<StatusSocket> sockets = [];
    private NodePhase phase = NodePhase.Starting;
    private long phaseStarted = time.GetTimestamp();
    private long brokerEpoch = -1;
    private Func<ClusterImage>? metadata;
    private volatile GroupReporter? groups;
    private volatile Func<RightQuestion, RightReport>? rights;
    private volatile Func<string>? actors;
    private volatile Func<NodeSettingsReport>? effective;
    private volatile Func<SelfReport>? selfReport;

    public NodeReport Report
    {
        get
        {
            lock (gate)
            {
                return new NodeReport(
                    options.Node.Id.Value, Environment.ProcessId, BrokerVersion.Text, phase, Math.Round(time.GetElapsedTime(phaseStarted).TotalSeconds, 1), [.. directories.Values.Select(WithStrays)])
                {
                    BrokerEpoch = brokerEpoch,
                    ServiceProblems = ServiceProblems?.Invoke(),
                    Brokers = metadata is { } image ? [.. image().Brokers.Values.OrderBy(broker => broker.Id).Select(Of)] : [],
                };
            }
        }
    }

    /// <summary>The node came into its next phase.</summary>
    public void Enter(NodePhase next)
    {
        lock (gate)
        {
            if (phase != next)
            {
                phase = next;
                phaseStarted = time.GetTimestamp();
            }
        }
    }

    /// <summary>The node has metadata, of which its brokers are shown.</summary>
    public void Follow(Func<ClusterImage> image)
    {
        lock (gate)
        {
            metadata = image;
        }
    }

    /// <summary>The node coordinates groups, and can be asked for them.</summary>
    public void Explain(GroupReporter reporter) => groups = reporter;

    /// <summary>The node decides what clients may do, and can be asked why.</summary>
    public void Explain(Func<RightQuestion, RightReport> explain) => rights = explain;

    /// <summary>The node has actors, and can be asked for their tree.</summary>
    public void Explain(Func<string> tree) => actors = tree;

    /// <summary>Makes the effective settings available, also while the node waits for its cluster.</summary>
    public void Explain(Func<NodeSettingsReport> report) => effective = report;

    /// <summary>Makes the node's own report available, also while the node waits for its cluster.</summary>
    public void Explain(Func<SelfReport> report) => selfReport = report;

    /// <summary>The node is registered as a broker.</summary>
    public void Registered(BrokerEpoch epoch)
    {
        lock (gate)
        {
            brokerEpoch = epoch.Value;
        }
    }

    public void DirectoryLoading(string path, int logs, bool wasCleanShutdown)
    {
        Enter(NodePhase.OpeningLogs);
        lock (gate)
        {
            directories[path] = new DirectoryReport(path, wasCleanShutdown ? DirectoryPhase.Opening : DirectoryPhase.Recovering, logs, 0, 0, 0);
            Open(path);
        }

        inner.DirectoryLoading(path, logs, wasCleanShutdown);
    }

    public void LogLoaded(string path, TopicPartition partition, int loaded, int total, RecoveryReport? report)
    {
        Change(path, before => before with
        {
            OpenedLogs = before.OpenedLogs + 1,
            VerifiedBytes = before.VerifiedBytes + (report?.ScannedBytes ?? 0),
            CutBytes = before.CutBytes + (report?.CutBytes ?? 0),
        });
        inner.LogLoaded(path, partition, loaded, total, report);
    }

    public void DirectoryLoaded(string path)
    {
        Change(path, before => before.Phase == DirectoryPhase.Offline ? before : before with { Phase = DirectoryPhase.Open });
        inner.DirectoryLoaded(path);
    }

    public void DirectoryOffline(string path, Exception error)
    {
        Change(path, before => before with { Phase = DirectoryPhase.Offline });
        inner.DirectoryOffline(path, error);
    }

    public void DiskFullChanged(string path, bool isFull, long availableBytes) => inner.DiskFullChanged(path, isFull, availableBytes);

    public void Warning(string message) => inner.Warning(message);

    public void Dispose() => sockets.ForEach(static socket => socket.Dispose());

    private static BrokerReport Of(BrokerImage broker) => new(
        broker.Id.Value,
        broker.Fenced ? BrokerPhase.Fenced : broker.InControlledShutdown ? BrokerPhase.Stopping : BrokerPhase.Active,
        broker.Epoch.Value,
        broker.Endpoints is [var first, ..] ? new HostPort(first.Host, first.Port).ToString() : null,
        broker.Rack);

    /// <summary>Looked up for each question: who removes them need not tell the node.</summary>
    private DirectoryReport WithStrays(DirectoryReport report)
    {
        var strays = report.Phase == DirectoryPhase.Offline ? default : StrayDirectories.In(Files, report.Path);
        return report with { Strays = strays.Count, StrayBytes = strays.Bytes };
    }

    private void Change(string path, Func<DirectoryReport, DirectoryReport> change)
    {
        lock (gate)
        {
            directories[path] = change(directories.GetValueOrDefault(path) ?? new DirectoryReport(path, DirectoryPhase.Opening, 0, 0, 0, 0));
        }
    }

    private byte[] Answer(string question) => question.Length == 0
        ? JsonSerializer.SerializeToUtf8Bytes(Report, NodeReportJson.Default.NodeReport)
        : question == StatusSocket.ActorsQuestion ? JsonSerializer.SerializeToUtf8Bytes(actors?.Invoke() ?? "", NodeReportJson.Default.String)
        : question == StatusSocket.CredentialsQuery ? ExportCredentials()
        : question == StatusSocket.EffectiveSettingsQuery ? EffectiveSettings()
        : question == StatusSocket.SelfReportQuery ? Encoding.UTF8.GetBytes(SelfReport.Format(selfReport is { } own ? [own()] : []))
        : question[0] == StatusSocket.SettingsMark ? SettingsAnswer()
        : question[0] == RightQuestion.Mark ? JsonSerializer.SerializeToUtf8Bytes(ReportOfRight(question[1..]), NodeReportJson.Default.RightReport)
        : JsonSerializer.SerializeToUtf8Bytes(ReportOf(question), NodeReportJson.Default.GroupReport);

    /// <summary>Nothing where whoever runs the node has no files that it could be started with again.</summary>
    private byte[] SettingsAnswer() => settings is null ? [] : JsonSerializer.SerializeToUtf8Bytes(settings(), NodeReportJson.Default.SettingsReport);

    private byte[] EffectiveSettings() => effective is { } report
        ? JsonSerializer.SerializeToUtf8Bytes([report()], NodeSettingsJson.Default.IReadOnlyListNodeSettingsReport)
        : [];

    /// <summary>Returns nothing until the node is serving, because its metadata may be incomplete before that.</summary>
    private byte[] ExportCredentials()
    {
        ClusterImage? image;
        lock (gate)
        {
            image = phase == NodePhase.Serving ? metadata?.Invoke() : null;
        }

        var credentials = image?.Credentials.Select(static one => new ExportedCredential(one.Key.User, one.Key.Mechanism, one.Value));
        return credentials is null ? [] : JsonSerializer.SerializeToUtf8Bytes(
            new CredentialExport([.. credentials]), CredentialExportJson.Default.CredentialExport);
    }

    private RightReport ReportOfRight(string question)
    {
        try
        {
            return JsonSerializer.Deserialize(question, NodeReportJson.Default.RightQuestion) is not { } asked
                ? RightReport.Of("the request is empty")
                : rights?.Invoke(asked) ?? RightReport.Of("the node is not serving clients yet");
        }
        catch (JsonException e)
        {
            return RightReport.Of($"failed to parse the request: {e.Message}");
        }
    }

    private GroupReport ReportOf(string groupId)
    {
        var report = groups?.ReportAsync(groupId);
        var isThere = report is not null && Task.WhenAny(report, Task.Delay(GroupTimeout)).Result == report && report.IsCompletedSuccessfully;
        return isThere ? report!.Result : new GroupReport(groupId, -1, nameof(CoordinatorError.CoordinatorNotAvailable));
    }

    /// <summary>Not sooner: until the directory is locked, the socket in it may be another node's.</summary>
    private void Open(string path)
    {
        if (!HasSockets)
        {
            return;
        }

        try
        {
            sockets.Add(new StatusSocket(path, Answer));
        }
        catch (Exception e) when (e is System.Net.Sockets.SocketException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            StatusTrace.NoStatus(logger, path, e.Message);
        }
    }
}
