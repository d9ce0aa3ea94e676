namespace ActorBroker.Model.Options;

/// <summary>How the rates are measured that quotas limit. The quotas themselves are part of the metadata: they are set at run time.</summary>
public sealed record QuotaOptions
{
    /// <summary>Kafka: quota.window.num. Windows over which the node measures rates.</summary>
    public int WindowNum { get; init; } = 11;

    /// <summary>Kafka: quota.window.size.seconds.</summary>
    public int WindowSizeMs { get; init; } = 1_000;

    /// <summary>Kafka: controller.quota.window.num. With the next: how long the controller saves up partitions that a client did not create or delete.</summary>
    public int ControllerWindowNum { get; init; } = 11;

    /// <summary>Kafka: controller.quota.window.size.seconds.</summary>
    public int ControllerWindowSizeMs { get; init; } = 1_000;

    /// <summary>Clients that are counted at the same time; when there are more, those that were silent longest are counted anew.</summary>
    public int MaxCounted { get; init; } = 100_000;
}
