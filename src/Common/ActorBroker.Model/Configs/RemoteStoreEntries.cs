namespace ActorBroker.Model.Configs;

/// <summary>Read-only broker entries of DescribeConfigs, which are returned only when requested by name.</summary>
internal static class RemoteStoreEntries
{
    /// <summary>The value of <c>tiering.store</c>; empty without a store.</summary>
    public const string Store = "actorbroker.tiering.store";

    /// <summary>The store's problems, in the format of <see cref="ServiceProblemsEntry"/>.</summary>
    public const string Problems = "actorbroker.tiering.problems";
}
