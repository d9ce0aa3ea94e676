using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using LimitEntries = ActorBroker.Model.Configs.LimitEntries;
using OpenDoorsEntry = ActorBroker.Model.Configs.OpenDoorsEntry;
using RemoteStoreEntries = ActorBroker.Model.Configs.RemoteStoreEntries;
using ServiceProblemsEntry = ActorBroker.Model.Configs.ServiceProblemsEntry;
using UnsyncedEntry = ActorBroker.Model.Configs.UnsyncedEntry;

namespace ActorBroker.Diagnosis;

/// <summary>The reports of a cluster's nodes, and what prevented the missing ones.</summary>
/// <param name="Nodes">Sorted by id. Kafka and release 1.0.0 publish none, so theirs have version 0 and only a few fields.</param>
/// <param name="Silent">The nodes that did not respond to the broker which collected the reports.</param>
/// <param name="Unreachable">The brokers that did not respond at their advertised addresses, with the reasons.</param>
internal sealed record ClusterReports(
    IReadOnlyList<SelfReport> Nodes, IReadOnlyList<int> Silent, IReadOnlyDictionary<int, string> Unreachable)
{
    /// <summary>
    /// How much longer than the fastest broker the others may take. It exceeds the time for which the collecting broker waits. A busy
    /// machine delays all responses alike, and so does not make a node look unresponsive.
    /// </summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(4);

    private static readonly string[] EarlierEntries =
    [
        ServiceProblemsEntry.Name, OpenDoorsEntry.Name, SecretsReport.EntryName, UnsyncedEntry.Name, LimitEntries.Usage,
        RemoteStoreEntries.Store, RemoteStoreEntries.Problems,
    ];

    /// <summary>Gets whether the principal lacks DescribeConfigs on the cluster.</summary>
    public bool IsDenied { get; private init; }

    /// <summary>Gets whether every node has responded, and reaches the controllers.</summary>
    public bool IsWhole => Silent is [] && Unreachable.Count == 0 && !Nodes.Any(static node => node.IsQuorumLost);

    /// <summary>Requests each broker's report from that broker, and all reports through any broker. It throws no KafkaException.</summary>
    public static async Task<ClusterReports> ReadAsync(
        KafkaAdmin admin, IReadOnlyList<BrokerAddress> brokers, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var direct = brokers.Select(broker => RequestAsync(admin, broker.NodeId, SelfReport.EntryName, timeout.Token)).ToList();
        var collecting = RequestAsync(admin, null, SelfReport.ClusterEntryName, timeout.Token);
        await Task.WhenAny([.. direct, collecting]).ConfigureAwait(false);
        timeout.CancelAfter(MaxDelay);
        var responses = await Task.WhenAll(direct).ConfigureAwait(false);
        var collected = await collecting.ConfigureAwait(false);
        var nodes = responses.SelectMany(static response => response.Reports)
            .Concat(collected.Reports.Where(static report => report.Version > 0))
            .DistinctBy(static report => report.Node).OrderBy(static report => report.Node).ToList();
        var unreachable = brokers.Zip(responses).Where(static one => one.Second.Failure is not null)
            .ToDictionary(static one => one.First.NodeId, static one => one.Second.Failure!);

        // A broker that has lost the others closes waiting connections, so their silence also shows in its missing response.
        var known = collected.Failure is null ? collected.Reports.Select(static report => report.Node) : unreachable.Keys;
        return new(nodes, [.. known.Except(nodes.Select(static report => report.Node))], unreachable)
        {
            IsDenied = collected.IsDenied || Array.Exists(responses, static response => response.IsDenied),
        };
    }

    /// <summary>Returns the report of the broker that the client connects to; null if it does not respond with one.</summary>
    public static async Task<SelfReport?> TryReadOwnAsync(KafkaAdmin admin, CancellationToken cancellation) =>
        (await RequestAsync(admin, null, SelfReport.EntryName, cancellation).ConfigureAwait(false)).Reports is [var own] ? own : null;

    /// <summary>Adds the reports of nodes that were reached in another way, because they may not be members of the cluster.</summary>
    public ClusterReports With(params IEnumerable<SelfReport?> others) => this with
    {
        Nodes = [.. Nodes.Concat(others.OfType<SelfReport>()).DistinctBy(static one => one.Node).OrderBy(static one => one.Node)],
    };

    /// <param name="broker">Null for any broker.</param>
    private static async Task<Response> RequestAsync(KafkaAdmin admin, int? broker, string name, CancellationToken cancellation)
    {
        try
        {
            var described = await DescribeAsync([name]).ConfigureAwait(false);
            return described.Error switch
            {
                ErrorCode.ClusterAuthorizationFailed => new([], IsDenied: true),
                ErrorCode.InvalidRequest when broker is not null => new([], "another broker responds there"),
                not ErrorCode.None => new([], described.Message ?? $"{described.Error}"),
                _ when ValueOf(described, name) is { } json => new(SelfReport.Parse(json)),
                _ => new(broker is { } id ? [FromEntries(id, await DescribeAsync(EarlierEntries).ConfigureAwait(false))] : []),
            };
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or JsonException)
        {
            return new([], error is OperationCanceledException ? "no response in time" : error.Message.TrimEnd('.'));
        }

        async Task<ConfigDescription> DescribeAsync(string[] names) =>
            (await admin.DescribeConfigsAsync([new(ConfigResourceType.Broker, $"{broker}")], names, cancellation: cancellation)
                .WaitAsync(cancellation).ConfigureAwait(false))[0];
    }

    private static SelfReport FromEntries(int node, ConfigDescription broker) => new(node)
    {
        ServiceProblems = ServiceProblemsEntry.Parse(ValueOf(broker, ServiceProblemsEntry.Name)),
        OpenDoors = ValueOf(broker, OpenDoorsEntry.Name)?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [],
        Secrets = SecretsReport.Parse(ValueOf(broker, SecretsReport.EntryName)),
        IsUnsynced = ValueOf(broker, UnsyncedEntry.Name) == "true",
        QuotaUsage = [.. LimitEntries.ParseUsage(ValueOf(broker, LimitEntries.Usage))],
        RemoteStore = ValueOf(broker, RemoteStoreEntries.Store),
        RemoteStoreProblems = ServiceProblemsEntry.Parse(ValueOf(broker, RemoteStoreEntries.Problems)),
    };

    private static string? ValueOf(ConfigDescription broker, string name) =>
        broker.Entries.FirstOrDefault(entry => entry.Name == name)?.Value;

    private sealed record Response(IReadOnlyList<SelfReport> Reports, string? Failure = null, bool IsDenied = false);
}
