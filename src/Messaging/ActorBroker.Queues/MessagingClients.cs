using System.Collections.Concurrent;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues;

/// <summary>A client's connection, for operators. Any thread may call it.</summary>
internal interface IMessagingClient
{
    /// <summary>Gets a name that is unique in the cluster.</summary>
    string Name { get; }

    /// <summary>Describes the connection; null if it has closed. The task must complete even if the client is not reading.</summary>
    Task<ClientSummary?> DescribeAsync();

    /// <summary>Starts closing the connection, and reports the reason to the client.</summary>
    void Disconnect(string reason);
}

/// <summary>The connections of all messaging protocols to this node. This class is thread-safe.</summary>
internal sealed class MessagingClients
{
    private readonly ConcurrentDictionary<Guid, (string VirtualHost, IMessagingClient Client)> clients = [];

    public void Add(Guid id, string virtualHost, IMessagingClient client) => clients[id] = (virtualHost, client);

    public void Remove(Guid id) => clients.TryRemove(id, out _);

    public bool Contains(Guid id) => clients.ContainsKey(id);

    public async Task<PeerReply> ListAsync()
    {
        var summaries = await Task.WhenAll(clients.Values.Select(static one => one.Client.DescribeAsync())).ConfigureAwait(false);
        return new() { Clients = [.. summaries.OfType<ClientSummary>()] };
    }

    public PeerReply Disconnect(DisconnectClient request)
    {
        var found = clients.Values.Where(one => one.Client.Name == request.Name).ToList();
        found.ForEach(one => one.Client.Disconnect(request.Reason));
        return new() { Count = found.Count };
    }

    public void Disconnect(Guid id, string reason) => clients.GetValueOrDefault(id).Client?.Disconnect(reason);

    public void DisconnectFromDeletedHosts(Func<TopologyState> current)
    {
        foreach (var (_, (virtualHost, client)) in clients.Where(one => !current().HasVirtualHost(one.Value.VirtualHost)))
        {
            client.Disconnect($"vhost '{virtualHost}' is down");
        }
    }
}
