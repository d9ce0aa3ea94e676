namespace ActorBroker.Connect;

/// <summary>The cluster's Iceberg catalog, as a connector's principal may use it. See docs/formats/iceberg.md.</summary>
/// <remarks>An outage is a <see cref="RetriableConnectException"/>, after which a change may yet take effect.</remarks>
internal interface ITablePointers
{
    /// <summary>Returns the location of a table's metadata file, or null if there is no such table.</summary>
    Task<string?> FindAsync(string table, CancellationToken cancellationToken);

    /// <summary>Points a table at a new metadata file, if it still points at the expected one.</summary>
    /// <param name="expected">Null to create the table.</param>
    /// <param name="metadata">The JSON that the catalog serves to readers.</param>
    Task<bool> TrySwapAsync(string table, string? expected, string location, byte[] metadata, CancellationToken cancellationToken);
}
