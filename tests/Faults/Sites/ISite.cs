namespace ActorBroker.FaultHarness;

/// <summary>Where a row's nodes run.</summary>
internal interface ISite
{
    Nodes Nodes { get; }

    Task StartAsync(string program);

    /// <summary>Waits until exactly these nodes serve, with all their replicas in sync and their guards in place.</summary>
    /// <exception cref="TimeoutException">They do not.</exception>
    Task AwaitHealthyAsync(IReadOnlyList<int> ids);
}
