namespace ActorBroker.Queues;

/// <summary>Delivers the events of the Event Grid subscriptions that this node leads. It is created with the first of them.</summary>
internal interface IPushDeliveries
{
    /// <summary>Starts and stops deliveries. Any thread may call it.</summary>
    void Maintain();

    /// <summary>Describes a subscription that is still acting on the current time, for a test's clock; null if none is.</summary>
    string? FindBusy();

    /// <summary>Returns the time of the next handshake or probe after a time; <see cref="long.MaxValue"/> for none.</summary>
    long FindDeadlineMs(long afterMs);

    /// <summary>Completes when the deliveries have ended, after the service has been asked to stop.</summary>
    Task StopAsync();
}
