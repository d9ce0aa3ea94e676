using System.Collections.Immutable;
using System.IO.Compression;
using System.Text;
using ActorBroker.Records;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Connect.Iceberg;

/// <param name="Location">The table's current metadata file.</param>
/// <param name="Metadata">The JSON to serve, compressed with gzip.</param>
internal sealed record TablePointer(string Location, byte[] Metadata)
{
    public static TablePointer Of(string location, byte[] json)
    {
        using var output = new MemoryStream();
        using (var gzip = new GZipStream(output, CompressionLevel.Optimal))
        {
            gzip.Write(json);
        }

        return new(location, output.ToArray());
    }

    public Stream OpenMetadata() => new GZipStream(new MemoryStream(Metadata), CompressionMode.Decompress);
}

/// <summary>The tables of the cluster's Iceberg catalog, by their dotted names. See docs/formats/iceberg.md.</summary>
internal sealed record TablePointerState(LogTerm Term = default, long Position = 0) : ITopicState<TablePointerState>
{
    private const string LocationHeader = "metadata-location";

    public ImmutableSortedDictionary<string, TablePointer> Tables { get; init; } =
        ImmutableSortedDictionary.Create<string, TablePointer>(StringComparer.Ordinal);

    public static StateRecord Encode(string table, TablePointer pointer, long nowMs) => new(
        Encoding.UTF8.GetBytes(table), pointer.Metadata, nowMs, new RecordHeader(LocationHeader, Encoding.UTF8.GetBytes(pointer.Location)));

    public static StateEditor<TablePointerState> Edit(TablePointerState state)
    {
        var tables = state.Tables.ToBuilder();
        return new(Apply, (position, _) => state with { Position = position, Tables = tables.ToImmutable() });

        void Apply(StateRecord record)
        {
            var name = Encoding.UTF8.GetString(record.Key ?? []);
            if (record.Value is null or [])
            {
                tables.Remove(name);
            }
            else if (name.Contains('.', StringComparison.Ordinal)
                && record.Headers.FirstOrDefault(static header => header.Key == LocationHeader) is { Value: { } location })
            {
                tables[name] = new(Encoding.UTF8.GetString(location.Span), record.Value);
            }
        }
    }

    public TablePointerState Restart(LogTerm term) => new(term);
}
