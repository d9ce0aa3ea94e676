using System.Text.Json.Nodes;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Catalogs;

/// <param name="Pointer">The location of the metadata file.</param>
/// <param name="Config">The catalog's settings for the table's files, such as temporary keys.</param>
internal sealed record LoadedTable(TableName Name, TableMetadata Metadata, string? Pointer, IReadOnlyDictionary<string, string> Config);

/// <summary>A catalog. Requests have the form of Iceberg's REST API. An outage is a <c>RetriableConnectException</c>.</summary>
internal interface ITableCatalog : IDisposable
{
    /// <summary>Returns null if the table does not exist.</summary>
    Task<LoadedTable?> LoadAsync(TableName name, CancellationToken cancellationToken);

    /// <summary>Creates a table and its namespace, unless the table exists.</summary>
    Task CreateAsync(TableName name, JsonObject request, CancellationToken cancellationToken);

    /// <summary>Returns the changed table, or null after a conflict. After an exception, the commit may yet take effect.</summary>
    Task<LoadedTable?> TryCommitAsync(LoadedTable basis, JsonArray requirements, JsonArray updates, CancellationToken cancellationToken);
}
