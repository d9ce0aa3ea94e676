using ActorBroker.Model;
using ActorBroker.Model.Options;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>What the node as a whole has to say. Ids: 1 start and stop, 100 storage, 200 Akka.NET.</summary>
internal static partial class NodeTrace
{
    [LoggerMessage(1, LogLevel.Information, "node {Node} of cluster {Cluster} serves, {Milliseconds:F0} ms after its start")]
    public static partial void Ready(ILogger logger, NodeId node, string cluster, double milliseconds);

    [LoggerMessage(2, LogLevel.Information, "stopping: draining requests and closing logs")]
    public static partial void Stopping(ILogger logger);

    [LoggerMessage(3, LogLevel.Information, "stopped cleanly")]
    public static partial void Stopped(ILogger logger);

    [LoggerMessage(5, LogLevel.Warning,
        "controlled shutdown timed out after {Milliseconds} ms; stopping while still the leader of some partitions")]
    public static partial void LeftUncontrolled(ILogger logger, int milliseconds);

    [LoggerMessage(6, LogLevel.Warning, "the cluster removed this node because it was unreachable; restarting the node")]
    public static partial void Expelled(ILogger logger);

    [LoggerMessage(7, LogLevel.Warning,
        "cannot resolve the cluster listener {Address}, set by {Setting}: {Problem}; retrying for up to {Seconds:F0} s")]
    public static partial void NoClusterAddressYet(ILogger logger, HostPort address, string setting, string problem, double seconds);

    [LoggerMessage(8, LogLevel.Information, "compression: {Implementations}")]
    public static partial void Codecs(ILogger logger, string implementations);

    [LoggerMessage(9, LogLevel.Warning, "{Reason} Clients that need this topic must wait until it is created.")]
    public static partial void TopicRefused(ILogger logger, string reason);

    [LoggerMessage(10, LogLevel.Information, "created the initial users of the new cluster: {Users}")]
    public static partial void FirstUsersCreated(ILogger logger, string users);

    [LoggerMessage(11, LogLevel.Information,
        "TLS between nodes uses the certificate {Name}, issued by {Issuer} and valid until {Day}; cluster.tls.mode is {Mode}")]
    public static partial void PeerCertificate(ILogger logger, string name, string issuer, string day, PeerEncryption mode);

    [LoggerMessage(12, LogLevel.Warning, "the node certificate {Name} {Problem}")]
    public static partial void OddPeerCertificate(ILogger logger, string name, string problem);

    [LoggerMessage(13, LogLevel.Error,
        "failed to reload the certificates for TLS between nodes: {Problem}. The previous certificates remain in use.")]
    public static partial void PeerCertificateNotReloaded(ILogger logger, string problem);

    [LoggerMessage(14, LogLevel.Information, "this node has no data, and joins cluster {ClusterId}, to which its voters belong")]
    public static partial void ClusterIdAdopted(ILogger logger, string clusterId);

    [LoggerMessage(20, LogLevel.Information, "set min.insync.replicas to {Replicas} as the new cluster's default")]
    public static partial void FirstMinInSyncReplicasStored(ILogger logger, int replicas);

    [LoggerMessage(21, LogLevel.Information, "node {Node} is not listed in cluster.voters, so it runs as a broker and not as a controller")]
    public static partial void NotAVoter(ILogger logger, NodeId node);

    [LoggerMessage(22, LogLevel.Warning, "{Cause}. {Advice}")]
    public static partial void Unsynced(ILogger logger, string cause, string advice);

    [LoggerMessage(23, LogLevel.Information, "restarting the node's actors, because its cluster uses {Timings}")]
    public static partial void OtherTimings(ILogger logger, string timings);

    [LoggerMessage(30, LogLevel.Information, "still starting after {Seconds:F0} s; waiting for {Step}")]
    public static partial void StillStarting(ILogger logger, double seconds, string step);

    [LoggerMessage(31, LogLevel.Information, "the node's actors stopped while they were in use: {Reason}")]
    public static partial void Interrupted(ILogger logger, string reason);

    [LoggerMessage(50, LogLevel.Information,
        "Links listen on port {Port}, because the default port {DefaultPort} is in use or may be needed by another listener on this host. "
        + "Set cluster.links.listener for a fixed port")]
    public static partial void LinkPortMoved(ILogger logger, int port, int defaultPort);

    [LoggerMessage(100, LogLevel.Information, "log directory {Directory}: opening {Count} logs after a clean shutdown")]
    public static partial void Opening(ILogger logger, string directory, int count);

    [LoggerMessage(101, LogLevel.Warning, "log directory {Directory}: the node did not stop cleanly; recovering {Count} logs")]
    public static partial void Recovering(ILogger logger, string directory, int count);

    [LoggerMessage(102, LogLevel.Information, "recovered {Loaded} of {Total} logs")]
    public static partial void Progress(ILogger logger, int loaded, int total);

    [LoggerMessage(103, LogLevel.Warning, "{Partition}: truncated {Bytes} bytes starting at offset {Offset}: {Reason}")]
    public static partial void TailCut(ILogger logger, TopicPartition partition, long bytes, Offset offset, string? reason);

    [LoggerMessage(104, LogLevel.Information, "{Partition}: verified {Bytes} bytes, rebuilt the indexes of {Indexes} segments")]
    public static partial void Recovered(ILogger logger, TopicPartition partition, long bytes, int indexes);

    [LoggerMessage(105, LogLevel.Error, "log directory {Directory} is offline until the node is restarted: {Reason}")]
    public static partial void DirectoryOffline(ILogger logger, string directory, string reason);

    [LoggerMessage(106, LogLevel.Warning, "{Message}")]
    public static partial void StorageWarning(ILogger logger, string message);

    [LoggerMessage(107, LogLevel.Error,
        "log directory {Directory} is full: {Bytes} bytes are free; produce requests are rejected until space is freed")]
    public static partial void DiskFull(ILogger logger, string directory, long bytes);

    [LoggerMessage(108, LogLevel.Information, "log directory {Directory} is no longer full: {Bytes} bytes are free")]
    public static partial void DiskHasRoom(ILogger logger, string directory, long bytes);

    [LoggerMessage(109, LogLevel.Warning,
        "storage.max-open-files is {Configured}, but the process may open only {Limit} files; using {Used} instead")]
    public static partial void FewFiles(ILogger logger, int configured, int limit, int used);

    [LoggerMessage(
        120, LogLevel.Information, "Destroyed the deleted topic {Topic} ({TopicId}), because topics.deleted-retention has passed")]
    public static partial void DeletedTopicExpired(ILogger logger, string? topic, Model.TopicId topicId);

    [LoggerMessage(121, LogLevel.Warning,
        "Destroyed the deleted topic {Topic} ({TopicId}) before the end of topics.deleted-retention, because {Reason}")]
    public static partial void DeletedTopicEvicted(ILogger logger, string? topic, Model.TopicId topicId, string reason);

    /// <summary>Akka.NET's own lines; actors of ours have ids for theirs.</summary>
    [LoggerMessage(EventId = 200, Message = "{Actor}: {Message}")]
    public static partial void Actor(ILogger logger, LogLevel level, Exception? exception, string actor, object message);
}
