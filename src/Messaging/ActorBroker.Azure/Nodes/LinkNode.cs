namespace ActorBroker.Azure.Nodes;

/// <summary>What one link is attached to.</summary>
/// <remarks>
/// Every member is called in the connection's mailbox, where an <c>await</c> without <c>ConfigureAwait(false)</c> also continues. An
/// exception is translated by <see cref="Wire.ConditionException.From"/>, and detaches the link unless the member states otherwise.
/// </remarks>
internal abstract class LinkNode
{
    /// <summary>Throws if the link must end, as when its user has lost the permission. It is called twice a second.</summary>
    public virtual void Check()
    {
    }

    /// <summary>Releases everything. It is called once and last, and the client's detach is confirmed when it completes.</summary>
    public virtual Task CloseAsync() => Task.CompletedTask;
}
