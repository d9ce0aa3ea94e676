using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Integrity;

/// <summary>What the sources share when they read rows for a verification or a repair.</summary>
internal static class VerifiedRows
{
    /// <summary>The most rows of one query.</summary>
    public const int ChunkRows = 20_000;

    public const int BatchRows = 500;
    public const int BatchBytes = 1 << 20;

    /// <summary>Returns why a topic is not expected to equal its table, or null.</summary>
    public static string? SkipReason(bool isFiltered, IEnumerable<string> skippedOperations) =>
        isFiltered ? "a custom query or filter selects its rows"
        : skippedOperations.Any(static operation => operation is "c" or "u" or "d") ? "skipped.operations leaves out some of its changes"
        : null;

    /// <summary>Returns the bytes of a binary key, from its canonical text under a <c>binary.handling.mode</c>.</summary>
    public static byte[] DecodeBinary(string text, string mode) =>
        mode == "hex" ? Convert.FromHexString(text) : Convert.FromBase64String(text.Replace('-', '+').Replace('_', '/'));

    /// <summary>Returns the error for a key that does not identify its row exactly. A repair would take that row for deleted.</summary>
    public static NotSupportedException InexactKey(string column) =>
        new($"The records do not have the exact value of the key column {column}. Request an incremental snapshot instead.");

    /// <exception cref="NotSupportedException">A key does not fit the schema.</exception>
    public static void CheckKeys(IReadOnlyList<string?[]> keys, ConnectSchema? schema)
    {
        if (schema is not { Fields: var fields }
            || keys.Any(key => key.Length != fields.Length || key.Where((text, at) => text is null && !fields[at].Schema.IsOptional).Any()))
        {
            throw new NotSupportedException("The table's key has changed.");
        }
    }

    /// <summary>Returns the value of a field in the delete event of a row whose content is unknown.</summary>
    public static object? NeutralValue(ConnectSchema schema) => schema switch
    {
        { IsOptional: true } => null,
        { Default: { } value } => value,
        { LogicalType: ConnectLogicalType.Decimal } => new ConnectDecimal(0, schema.Scale),
        { LogicalType: not ConnectLogicalType.None } => new ConnectInstant(0),
        { Type: ConnectType.Struct } => new ConnectStruct(schema, [.. schema.Fields.Select(static field => NeutralValue(field.Schema))]),
        { Type: ConnectType.Array } => Array.Empty<object?>(),
        { Type: ConnectType.Bytes } => Array.Empty<byte>(),
        { Name: "io.debezium.data.Json" } => "null",
        { Name: "io.debezium.data.Uuid" } => Guid.Empty.ToString(),
        { Name: "io.debezium.time.IsoTime" } => "00:00:00Z",
        { Type: ConnectType.String } => "",
        { Type: ConnectType.Boolean } => false,
        { Type: ConnectType.Float32 } => 0f,
        { Type: ConnectType.Float64 } => 0d,
        { Type: ConnectType.Int8 } => (sbyte)0,
        { Type: ConnectType.Int16 } => (short)0,
        { Type: ConnectType.Int32 } => 0,
        _ => 0L,
    };
}
