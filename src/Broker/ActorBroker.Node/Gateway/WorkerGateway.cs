using System.Net;
using ActorBroker.Links;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Server.Access;

namespace ActorBroker.Node.Gateway;

/// <summary>The parts of a running worker that is not a broker.</summary>
internal sealed record WorkerTarget(ClusterState Cluster, PeerTunnels Peers, IAuthorizer? Authorizer, Action<Stream>? AcceptChannel)
{
    /// <inheritdoc cref="GatewayTarget.Accept"/>
    public void Accept(LinkTunnel tunnel) => ServeChannel(TunnelHeader.ServiceChannel.SequenceEqual(tunnel.Header)
        ? tunnel.Transport.ToStream()
        : throw new IOException("this node is not a broker"));

    public void ServeChannel(Stream stream) => (AcceptChannel ?? throw new IOException("this node hosts no services"))(stream);
}

/// <summary>Connects the services of a worker that is not a broker. Such a node has no replicas and authenticates no users.</summary>
internal sealed class WorkerGateway(NodeId self, Func<WorkerTarget?> current) : INodeGateway
{
    private uint bootstraps;

    /// <summary>Gets a name that never resolves (RFC 6761).</summary>
    public string BootstrapServers => "any-broker.invalid:9092";

    public ClusterClock? Clock { get; init; }

    public bool ReachesAllNodes => current()?.Cluster.Image.Brokers.Values
        .All(static one => one.Fenced || one.EndpointOf(InternalListeners.Tunnels) is not null) == true;

    private WorkerTarget Target => current() ?? throw new IOException($"node {self} is joining the cluster");

    public async ValueTask<Stream> ConnectAsync(CallerIdentity caller, string host, int port, CancellationToken cancellation)
    {
        var isBootstrap = $"{host}:{port}" == BootstrapServers;
        var brokers = Target.Cluster.Image.Brokers.Values
            .Where(broker => !broker.Fenced && (isBootstrap || broker.Endpoints.Any(one => one.Host == host && one.Port == port)))
            .ToArray();
        if (brokers.Length == 0 || (brokers.Length > 1 && !isBootstrap))
        {
            throw new IOException(isBootstrap ? "the cluster has no live broker" : $"{host}:{port} does not identify one live broker");
        }

        var chosen = brokers[Interlocked.Increment(ref bootstraps) % brokers.Length];
        return await ConnectAsync(caller, chosen.Id.Value, cancellation).ConfigureAwait(false);
    }

    public async ValueTask<Stream> ConnectAsync(CallerIdentity caller, int nodeId, CancellationToken cancellation)
    {
        var broker = Target.Cluster.Image.Brokers.GetValueOrDefault(new NodeId(nodeId))
            ?? throw new IOException($"node {nodeId} is not a broker of this cluster");

        // A worker opens no client listener, so its settings need not name one that the brokers have.
        var endpoint = broker.EndpointOf(caller.Listener ?? "") ?? broker.Endpoints[0];
        var header = TunnelHeader.Encode(caller with { Listener = endpoint.Listener });
        return await Target.Peers.OpenAsync(broker.Id, header, cancellation).ConfigureAwait(false);
    }

    public async ValueTask<Stream> OpenChannelAsync(int nodeId, CancellationToken cancellation)
    {
        if (nodeId != self.Value)
        {
            return await Target.Peers.OpenAsync(new NodeId(nodeId), [.. TunnelHeader.ServiceChannel], cancellation).ConfigureAwait(false);
        }

        var (client, server) = InProcessStream.CreatePair();
        Target.ServeChannel(server);
        return client;
    }

    public ValueTask<VerifiedCredential?> VerifyPasswordAsync(
        string listener, string user, string password, IPAddress from, CancellationToken cancellation) => default;

    public ValueTask<VerifiedCredential?> VerifyTokenAsync(string listener, string token, IPAddress from, CancellationToken cancellation) =>
        default;

    public bool Allows(CallerIdentity caller, sbyte operation, sbyte resourceType, string name, bool audit)
    {
        var address = caller.Address.IsIPv4MappedToIPv6 ? caller.Address.MapToIPv4() : caller.Address;
        var resource = new Resource((ResourceType)resourceType, name);
        return caller.IsNode || (current() is { } target
            && target.Authorizer?.Allows(Principal.Of(caller), address, (AclOperation)operation, resource) != false);
    }

    public bool? FindAcl(CallerIdentity caller, sbyte operation, sbyte resourceType, string name)
    {
        var address = caller.Address.IsIPv4MappedToIPv6 ? caller.Address.MapToIPv4() : caller.Address;
        var resource = new Resource((ResourceType)resourceType, name);
        var found = current()?.Authorizer?.Explain(Principal.Of(caller), address, (AclOperation)operation, resource);
        return caller.IsNode || found?.Acl is null ? null : found.IsAllowed;
    }

    public void AuditChange(CallerIdentity caller, string resource, string details) =>
        throw new NotSupportedException("A dedicated worker serves no requests from users.");

    public StatePartition? FindStatePartition(string topic) =>
        current()?.Cluster.Image.FindTopic(topic) is { Partitions: [var first, ..] } found
            ? new(found.Id.Value, found.Partitions.Count, first.Leader.Value, first.LeaderEpoch.Value,
                [.. first.Isr.Select(static id => id.Value)])
            : null;

    public Task<(ConditionalAppendStatus Status, string? Reason)> AppendAtAsync(Guid topicId, int leaderEpoch, long offset, byte[] batch) =>
        Task.FromResult<(ConditionalAppendStatus, string?)>((ConditionalAppendStatus.Rejected, "this node has no replica"));
}
