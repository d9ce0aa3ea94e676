using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Server.Telemetry;

namespace ActorBroker.Node.Figures;

/// <summary>The last metrics that each client pushed to this node (KIP-714), and then passes them on. Any thread.</summary>
/// <param name="next">Null when nobody else wants them.</param>
internal sealed class ClientMetricsTable(IClientMetricsReceiver? next, TimeProvider time) : IClientMetricsReceiver
{
    /// <summary>Clients that are remembered; further ones are not shown.</summary>
    private const int MostClients = 2_000;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(15);

    private readonly ConcurrentDictionary<Guid, ClientFigures> clients = [];

    public IReadOnlyList<ClientFigures> All
    {
        get
        {
            ForgetOld();
            return [.. clients.Values];
        }
    }

    public void Receive(ClientMetricsPush push)
    {
        next?.Receive(push);
        if (push.IsLast)
        {
            clients.TryRemove(push.InstanceId, out _);
            return;
        }

        if (clients.Count >= MostClients && !clients.ContainsKey(push.InstanceId))
        {
            ForgetOld();
            if (clients.Count >= MostClients)
            {
                return;
            }
        }

        var (group, metrics) = ClientMetricValues.Read(push.Metrics.Span);
        clients[push.InstanceId] = new ClientFigures(
            new TopicId(push.InstanceId).ToString(), push.ClientId ?? "", push.Principal.ToString(), push.Source.Address.ToString(), $"{push.SoftwareName} {push.SoftwareVersion}".Trim(), group,
            time.GetUtcNow().ToUnixTimeMilliseconds(), metrics);
    }

    private void ForgetOld()
    {
        var oldest = (time.GetUtcNow() - Lifetime).ToUnixTimeMilliseconds();
        foreach (var (id, client) in clients)
        {
            if (client.LastPushMs < oldest)
            {
                clients.TryRemove(id, out _);
            }
        }
    }
}
