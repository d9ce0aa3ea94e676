using ActorBroker.InternalTopics;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Storage;
using ActorBroker.Storage.Checkpoints;

namespace ActorBroker.Node;

/// <summary>
/// Lets a node without data adopt the cluster id of its voters. The <see cref="FoundingClusterId"/> is wrong once their addresses
/// have changed. This class is thread-safe.
/// </summary>
internal sealed class ClusterIdDiscovery(BrokerOptions options, LogManager logs)
{
    private readonly Dictionary<NodeId, string> reported = [];
    private readonly TaskCompletionSource<string> found = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets whether the node has started without data, and no operator has chosen its cluster id.</summary>
    public bool IsWanted { get; } = options.Node.ClusterId is null && logs.ClusterId == FoundingClusterId.Of(options) && IsEmpty(logs);

    /// <summary>Gets a task that completes when a majority of the voters has reported the same other id.</summary>
    public Task<string> Found => found.Task;

    public void OnOtherCluster(NodeId voter, string clusterId)
    {
        lock (reported)
        {
            reported[voter] = clusterId;
            if (reported.Values.Count(id => id == clusterId) > options.Cluster.Voters.Count / 2 && NodeOptions.IsClusterId(clusterId)
                && IsEmpty(logs))
            {
                found.TrySetResult(clusterId);
            }
        }
    }

    /// <summary>Ends the discovery, because the node has received its cluster's metadata.</summary>
    public void OnJoined() => found.TrySetCanceled();

    /// <summary>Assigns the directories to the cluster. Call it after the actors have stopped.</summary>
    public void Adopt(string clusterId)
    {
        foreach (var directory in logs.Directories)
        {
            new MetaProperties(clusterId, options.Node.Id, directory.State.Id).Write(directory.State.FileSystem, directory.Path);
        }
    }

    /// <summary>Returns whether the directories have neither records nor metadata.</summary>
    public static bool IsEmpty(LogManager logs) => logs.IsComplete
        && logs.Logs.All(static log => log.Partition.Topic == TopicName.ClusterMetadata && log.View.LogEndOffset == Offset.Zero)
        && !logs.Directories.Any(HasImage);

    private static bool HasImage(LogDirectory directory)
    {
        var (files, path) = (directory.State.FileSystem, Path.Combine(directory.Path, MetadataSnapshot.ImageDirectory));
        return files.DirectoryExists(path) && files.List(path).Count > 0;
    }
}
