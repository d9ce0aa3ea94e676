namespace ActorBroker.Http.Hosting;

/// <summary>A service from its creation until it fails or the node stops.</summary>
internal sealed record ServiceInstance(INodeService Service, ServiceRouter Router, CallerPool Callers, CancellationToken Stopping)
{
    /// <summary>Gets the source that completes when the start succeeds or fails. A failure also cancels <see cref="Stopping"/>.</summary>
    public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
