namespace ActorBroker.Client;

/// <summary>The names of a link's settings. Any other name is a Kafka client property for the source.</summary>
internal static class ClusterLinkKeys
{
    public const string Source = "bootstrap.servers";
    public const string Topics = "topics";
    public const string Groups = "groups";
    public const string Prefix = "prefix";
    public const string SyncAcls = "sync.acls";
    public const string MaxBytesPerSecond = "max.bytes.per.second";
}
