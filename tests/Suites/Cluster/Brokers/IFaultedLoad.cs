namespace ActorBroker.Faults.Brokers;

/// <summary>A load that runs while faults happen, as far as they need to know it.</summary>
internal interface IFaultedLoad
{
    /// <summary>Who leads the partitions of <see cref="Topic"/>.</summary>
    MetadataWatch Watch { get; }

    /// <summary>A topic that is written and read.</summary>
    string Topic { get; }

    /// <summary>Waits until each producer had success with something from now on. The result is the time of the last one's first.</summary>
    TimeSpan AwaitProgress(TimeSpan? limit = null);

    /// <summary>Waits until all replicas of all partitions are in sync, in the eyes of every broker.</summary>
    void AwaitWhole(string after);
}
