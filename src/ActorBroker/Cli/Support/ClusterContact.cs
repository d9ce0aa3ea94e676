using System.Runtime.ExceptionServices;
using ActorBroker.Cli.Clients;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Figures;
using HostPort = ActorBroker.Model.Options.HostPort;

namespace ActorBroker.Cli.Support;

/// <summary>The nodes' reports, and an admin client whose general requests go to a broker that has just responded.</summary>
/// <param name="Refused">The findings about the brokers to which no connection could be opened.</param>
internal sealed record ClusterContact(KafkaAdmin Admin, ClusterDescription Cluster, ClusterReports Reports, IReadOnlyList<Finding> Refused)
    : IDisposable
{
    /// <summary>The time for the bootstrap servers that the cluster does not list, once its brokers have responded.</summary>
    private static readonly TimeSpan OutsiderTimeout = TimeSpan.FromSeconds(1);

    /// <exception cref="KafkaException">No bootstrap server has responded.</exception>
    public static async Task<ClusterContact> OpenAsync(ClientSettings settings, CancellationToken cancellation)
    {
        List<string> addresses = [.. settings.Admin().Bootstrap.Select(AddressOf)];
        var (admin, cluster) = await ConnectFirstAsync(settings, addresses, cancellation);
        try
        {
            var probing = AddressHealth.RunAsync(cluster.Brokers, isEncrypted: false, TimeProvider.System, cancellation);
            var reports = await ClusterReports.ReadAsync(admin, cluster.Brokers, cancellation);
            var unreachable = reports.Unreachable;
            var refused = (await probing).Where(finding => finding.Outage?.Nodes.All(unreachable.ContainsKey) == true).ToList();
            if (reports.Silent is not [])
            {
                var unlisted = addresses.Except(cluster.Brokers.Select(AddressOf));
                reports = reports.With(await ReadOutsidersAsync(settings, unlisted, cancellation));
            }

            // The first broker to respond may be cut off from the others, and then has outdated metadata.
            var nodes = reports.Nodes.ToDictionary(static node => node.Node);
            var reachable = cluster.Brokers.Where(broker => !unreachable.ContainsKey(broker.NodeId) && nodes.ContainsKey(broker.NodeId))
                .ToLookup(broker => nodes[broker.NodeId].IsQuorumLost, AddressOf);
            if (reachable.Count > 1)
            {
                admin.Dispose();
                (admin, cluster) = await ConnectFirstAsync(settings, reachable[false], cancellation);
            }

            return new(admin, cluster, reports, refused);
        }
        catch
        {
            admin.Dispose();
            throw;
        }
    }

    public void Dispose() => Admin.Dispose();

    private static string AddressOf(BrokerAddress broker) => $"{new HostPort(broker.Host, broker.Port)}";

    private static KafkaAdmin CreateAdmin(ClientSettings settings, string address) =>
        new(settings.At(address).Admin()) { UsesOnlyBootstrap = true };

    /// <summary>Tries all addresses concurrently, so that an unresponsive one costs no time. Throws the first error if all fail.</summary>
    private static async Task<(KafkaAdmin, ClusterDescription)> ConnectFirstAsync(
        ClientSettings settings, IEnumerable<string> addresses, CancellationToken cancellation)
    {
        var attempts = addresses.Select(address => CreateAdmin(settings, address))
            .ToDictionary(admin => admin.DescribeClusterAsync(cancellation).WaitAsync(cancellation));
        Exception? firstError = null;
        try
        {
            await foreach (var attempt in Task.WhenEach(attempts.Keys.ToList()))
            {
                if (attempt.IsCompletedSuccessfully)
                {
                    attempts.Remove(attempt, out var admin);
                    return (admin!, attempt.Result);
                }

                firstError ??= attempt.Exception?.InnerException;
            }
        }
        finally
        {
            attempts.Values.ToList().ForEach(static other => other.Dispose());
        }

        ExceptionDispatchInfo.Throw(firstError ?? new OperationCanceledException(cancellation));
        return default;
    }

    private static async Task<SelfReport?[]> ReadOutsidersAsync(
        ClientSettings settings, IEnumerable<string> addresses, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(OutsiderTimeout);
        return await Task.WhenAll(addresses.Select(async address =>
        {
            await using var admin = CreateAdmin(settings, address);
            return await ClusterReports.TryReadOwnAsync(admin, timeout.Token);
        }));
    }
}
