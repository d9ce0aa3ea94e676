namespace ActorBroker.Coordination;

/// <summary>What the shell around a core has to do after a step.</summary>
public abstract record CoordinatorEffect<TRecord, TReply>
{
    private CoordinatorEffect()
    {
    }

    /// <summary>Answer a request.</summary>
    public sealed record Reply(RequestToken Token, TReply Result) : CoordinatorEffect<TRecord, TReply>;

    /// <summary>
    /// Append these records as one batch; when it is committed or failed, step <see cref="CoordinatorEvent.WriteCompleted"/>. Writes are appended
    /// in the order in which they are asked for.
    /// </summary>
    /// <param name="Transaction">The producer in whose transaction they are; null for none.</param>
    public sealed record Write(long WriteId, IReadOnlyList<TRecord> Records, ProducerIdentity? Transaction = null) : CoordinatorEffect<TRecord, TReply>;

    /// <summary>Step <see cref="CoordinatorEvent.Tick"/> at this time (ms since 1970) or a little later; replaces the wake-up asked for before.</summary>
    public sealed record WakeAt(long AtMs) : CoordinatorEffect<TRecord, TReply>;

    /// <summary>Have this done elsewhere; what comes of it is stepped as events.</summary>
    public sealed record Start(CoordinatorTask Task) : CoordinatorEffect<TRecord, TReply>;

    /// <summary>The line in lists changed.</summary>
    public sealed record OverviewChanged(CoordinatorOverview Overview) : CoordinatorEffect<TRecord, TReply>;

    /// <summary>Nothing is left: forget the core.</summary>
    public sealed record Removed : CoordinatorEffect<TRecord, TReply>;
}

/// <summary>Work for others than the log; each kind has its own.</summary>
public abstract record CoordinatorTask;

/// <summary>One line of a list of what is coordinated; each kind has its own.</summary>
public abstract record CoordinatorOverview
{
    /// <summary>Returns the line without what identifies its id, by which metrics count the ids.</summary>
    internal virtual CoordinatorOverview ToCategory() => this;
}

/// <summary>A reply that is sent when the records that it tells of are committed.</summary>
public readonly record struct PromisedReply<TReply>(RequestToken Token, TReply Reply);
