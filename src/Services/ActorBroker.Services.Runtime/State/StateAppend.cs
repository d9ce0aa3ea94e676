namespace ActorBroker.Services.Runtime.State;

internal enum BatchOutcome
{
    /// <summary>The offset is still free, and an earlier attempt may yet take it. Send the same batch again.</summary>
    Open,

    /// <summary>Some batch has the offset. Fetch its first record.</summary>
    Taken,
    Committed,

    /// <summary>The batch is not in the log, and never will be.</summary>
    Lost,

    /// <summary>Compaction has removed the record that would show the outcome.</summary>
    Unknown,
}

/// <summary>Finds the outcome of a conditional append from the log, so that no response is needed. It does no I/O.</summary>
/// <param name="First">The batch's first record, whose value or headers must be unique to this write.</param>
internal sealed record StateAppend(LogTerm Term, long Offset, StateRecord First)
{
    /// <summary>Returns the outcome according to the result of a <see cref="StateRead{TState}"/>.</summary>
    public BatchOutcome Check(LogTerm term, long position) =>
        term.TopicId == Term.TopicId && position > Offset ? BatchOutcome.Taken
        : term == Term ? BatchOutcome.Open
        : BatchOutcome.Lost;

    /// <summary>Returns the outcome according to a fetch from <see cref="Offset"/>.</summary>
    public BatchOutcome Check(StateFetch fetch) =>
        fetch.NextOffset <= Offset ? BatchOutcome.Taken
        : fetch.Records is not [var found, ..] || found.Offset != Offset ? BatchOutcome.Unknown
        : IsFirst(found) ? BatchOutcome.Committed
        : BatchOutcome.Lost;

    private bool IsFirst(StateRecord found) => found.Value.AsSpan().SequenceEqual(First.Value)
        && found.Headers.Length == First.Headers.Length
        && found.Headers.Zip(First.Headers).All(
            static pair => pair.First.Value.GetValueOrDefault().Span.SequenceEqual(pair.Second.Value.GetValueOrDefault().Span));
}
