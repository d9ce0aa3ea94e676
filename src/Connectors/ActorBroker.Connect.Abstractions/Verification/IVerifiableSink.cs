namespace ActorBroker.Connect;

/// <summary>A row whose values are canonical text, so that equal values are equal strings.</summary>
/// <param name="Key">The key's values, in the order of the fields of the record's key.</param>
/// <param name="Columns">The names of the values. Rows with the same columns should share the array.</param>
/// <param name="Values">The values, or null for a deleted row.</param>
internal readonly record struct ComparedRow(string?[] Key, string[] Columns, string?[]? Values)
{
    /// <summary>Gets the row's place in a table that logs changes, where the highest of a key is current. It is 0 in a mirror.</summary>
    public long Version { get; init; }
}

/// <summary>A sink whose tables can be compared with their source. See docs/connectors/verify.md.</summary>
internal interface IVerifiableSink
{
    /// <summary>Opens the table that a record is written to. The worker calls it on an instance that runs no task.</summary>
    /// <param name="sample">A record with a value, after the sink's transforms.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="NotSupportedException">The table cannot be compared. The message gives the reason.</exception>
    Task<ICopyTable> OpenCopyAsync(ConnectRecord sample, CancellationToken cancellationToken);
}

/// <summary>Reads a sink's table, and changes nothing. A table that does not exist has no rows.</summary>
internal interface ICopyTable : IAsyncDisposable
{
    string Name { get; }

    /// <summary>
    /// Returns, for each transformed record, the row that <see cref="ReadAsync"/> returns if the copy is exact. Columns have the names of
    /// the record's fields. A tombstone gives a row with only a key.
    /// </summary>
    ValueTask<IReadOnlyList<ComparedRow>> ExpectAsync(IReadOnlyList<ConnectRecord> records, CancellationToken cancellationToken);

    /// <summary>Reads the rows that the table has now, in small batches and in any order.</summary>
    IAsyncEnumerable<IReadOnlyList<ComparedRow>> ReadAsync(CancellationToken cancellationToken);
}
