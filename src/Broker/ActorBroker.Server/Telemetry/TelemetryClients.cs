using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Telemetry;

/// <summary>The clients that push their metrics to this node. Whoever is forgotten, since there are too many, asks anew. Safe for use from any thread.</summary>
internal sealed class TelemetryClients(ClusterState cluster, TimeProvider time)
{
    /// <summary>Kafka has the same number in its code.</summary>
    private const int Capacity = 16_384;

    private readonly MetricsSubscriptions subscriptions = new(cluster);
    private readonly long started = time.GetTimestamp();
    private readonly Lock gate = new();
    private readonly Dictionary<Guid, LinkedListNode<TelemetryClient>> byId = [];

    /// <summary>Who was silent the longest is first.</summary>
    private readonly LinkedList<TelemetryClient> bySilence = new();

    /// <summary>Only differences count.</summary>
    public long NowMs => (long)time.GetElapsedTime(started).TotalMilliseconds;

    /// <summary>The client that sent a request, matched with the subscriptions as they are now.</summary>
    public TelemetryClient Find(Guid id, RequestContext context)
    {
        var current = subscriptions.Current;
        lock (gate)
        {
            if (byId.TryGetValue(id, out var known))
            {
                bySilence.Remove(known);
                if (ReferenceEquals(known.Value.Subscriptions, current))
                {
                    bySilence.AddLast(known);
                    return known.Value;
                }
            }
            else if (byId.Count >= Capacity)
            {
                byId.Remove(bySilence.First!.Value.Id);
                bySilence.RemoveFirst();
            }

            var client = new TelemetryClient(id, context.Connection.Id, current, selector => ValueOf(selector, id, context));
            byId[id] = bySilence.AddLast(client);
            ForgetAtEnd(context.Connection, id);
            return client;
        }
    }

    private static string? ValueOf(string selector, Guid id, RequestContext context) => selector switch
    {
        ClientMatch.InstanceId => new TopicId(id).ToString(), // Kafka writes all ids in that way.
        ClientMatch.ClientId => context.ClientId,
        ClientMatch.SoftwareName => context.Connection.ClientSoftwareName,
        ClientMatch.SoftwareVersion => context.Connection.ClientSoftwareVersion,
        ClientMatch.SourceAddress => context.Connection.Remote.Address.ToString(),
        ClientMatch.SourcePort => context.Connection.Remote.Port.ToString(),
        _ => null,
    };

    /// <summary>A connection stands for one client: its last one, whatever it sends.</summary>
    private void ForgetAtEnd(ConnectionInfo connection, Guid id)
    {
        var isFirst = connection.TelemetryClient is null;
        connection.TelemetryClient = id;
        if (isFirst)
        {
            connection.WhenClosed(() => Forget(connection));
        }
    }

    private void Forget(ConnectionInfo connection)
    {
        lock (gate)
        {
            if (byId.TryGetValue(connection.TelemetryClient!.Value, out var known) && known.Value.ConnectionId == connection.Id)
            {
                byId.Remove(known.Value.Id);
                bySilence.Remove(known);
            }
        }
    }
}
