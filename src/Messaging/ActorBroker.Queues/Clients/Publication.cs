namespace ActorBroker.Queues.Clients;

/// <summary>The results of a publish, from best to worst.</summary>
internal enum PublishOutcome
{
    Stored,

    /// <summary>A queue has rejected the message, because it is full or has failed with its node.</summary>
    Overflowed,

    /// <summary>A destination cannot store the message, and a retry would fail too.</summary>
    Failed,

    /// <summary>A destination was unavailable, and may have the message.</summary>
    Unknown,
}

/// <summary>Follows one message to all its destinations. An instance is used once.</summary>
internal abstract class Publication
{
    private int pending;
    private PublishOutcome worst;
    private string? failure;

    public void Expect(int destinations) => pending = destinations;

    public void Complete(PublishOutcome outcome, string? reason = null)
    {
        if (outcome != PublishOutcome.Stored)
        {
            lock (this)
            {
                (worst, failure) = outcome > worst ? (outcome, reason) : (worst, failure);
            }
        }

        if (Interlocked.Decrement(ref pending) <= 0)
        {
            OnCompleted(worst, failure);
        }
    }

    /// <summary>Called on any thread, before the completion, for each rejection by a schema, an ACL or a limit, which can change.</summary>
    public virtual void OnInvalid(Guid queue)
    {
    }

    /// <summary>Called once with the worst result, on any thread and possibly during the publish. It must not block or throw.</summary>
    protected abstract void OnCompleted(PublishOutcome outcome, string? reason);
}
