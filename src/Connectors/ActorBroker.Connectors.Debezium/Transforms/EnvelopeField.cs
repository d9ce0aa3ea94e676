using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Transforms;

/// <summary>An entry of <c>add.fields</c> or <c>add.headers</c>.</summary>
/// <param name="Parent">The struct that contains the field, or null for the envelope itself.</param>
/// <param name="Name">The name in the output.</param>
internal sealed record EnvelopeField(string? Parent, string Field, string Name)
{
    public static EnvelopeField Parse(string setting, string entry, string prefix)
    {
        var parts = entry.Split(':', StringSplitOptions.TrimEntries);
        var path = parts[0].Split('.');
        if (parts.Length > 2 || path.Length > 2 || parts.Concat(path).Contains(""))
        {
            throw new PluginSettingsException(setting, "Expected entries such as op, source.ts_ms or table:name.");
        }

        var parent = path switch
        {
            [var named, _] => named,
            ["op" or "ts_ms" or "ts_us" or "ts_ns" or "before" or "after" or "source" or "transaction"] => null,
            ["id" or "total_order" or "data_collection_order"] => "transaction",
            _ => "source",
        };
        return new(parent, path[^1], prefix + (parts is [_, var name] ? name : string.Join('_', path)));
    }

    /// <summary>Returns null if the envelope has no such field. One that <c>source</c> lacks may be from an earlier transform.</summary>
    public BoundEnvelopeField? Bind(ConnectSchema envelope) =>
        Child(Parent is null ? envelope : Child(envelope, Parent), Field) is { } schema
            ? new(this, schema with { IsOptional = true, Default = null })
            : Parent == "source" ? (this with { Parent = null }).Bind(envelope)
            : null;

    private static ConnectSchema? Child(ConnectSchema? schema, string name) =>
        schema?.IndexOf(name) is >= 0 and var index ? schema.Fields[index].Schema : null;
}

internal sealed record BoundEnvelopeField(EnvelopeField Entry, ConnectSchema Schema)
{
    public object? ValueIn(ConnectStruct envelope)
    {
        var value = (Entry.Parent is null ? envelope : envelope[Entry.Parent] as ConnectStruct)?.GetWithoutDefault(Entry.Field);
        return value is ConnectStruct inner ? new ConnectStruct(Schema, inner.Values.ToArray()) : value;
    }
}
