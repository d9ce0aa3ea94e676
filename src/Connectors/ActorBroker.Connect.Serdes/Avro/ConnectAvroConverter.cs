using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

[Plugin("io.confluent.connect.avro.AvroConverter")]
internal sealed class ConnectAvroConverter() : RegistryConverter<AvroConverterOptions>(SchemaFormat.Avro)
{
    private readonly MemoryStream buffer = new();

    private AvroMappingOptions Mapping => new()
    {
        ConnectMetaData = Options.ConnectMetaData,
        EnhancedSchemaSupport = Options.EnhancedSchemaSupport,
        ScrubInvalidNames = Options.ScrubInvalidNames,
        IgnoreDefaultForNullables = Options.IgnoreDefaultForNullables,
        AllowOptionalMapKeys = Options.AllowOptionalMapKeys,
    };

    public override ValueTask DisposeAsync()
    {
        buffer.Dispose();
        return base.DisposeAsync();
    }

    /// <summary>Debezium's schemas have the topic prefix as their namespace.</summary>
    protected override void CheckConnectorSettings()
    {
        var settings = Context.ConnectorSettings;
        if (!Options.ScrubInvalidNames
            && settings.GetValueOrDefault("connector.class")?.StartsWith("io.debezium.", StringComparison.Ordinal) == true
            && settings.GetValueOrDefault("schema.name.adjustment.mode") is null or "none"
            && (settings.GetValueOrDefault("topic.prefix") ?? settings.GetValueOrDefault("database.server.name"))?.Contains('-') == true)
        {
            Context.WarnAboutSetting(
                "scrub.invalid.names",
                "The hyphen in topic.prefix is not valid in an Avro namespace, and a registry with validateNewSchemas=true, which is "
                + "the default, rejects such new schemas. Set the connector's schema.name.adjustment.mode=avro.");
        }
    }

    protected override (ParsedSchema Schema, string? RecordName, Func<ParsedSchema, PayloadWriter> Bind) Derive(ConnectSchema? schema) =>
        Derive(schema, Mapping);

    protected override (ParsedSchema, string?, Func<ParsedSchema, PayloadWriter>) DeriveWithOptionalColumns(ConnectSchema schema) =>
        Derive(schema, Mapping with { OptionalColumns = true });

    private (ParsedSchema, string?, Func<ParsedSchema, PayloadWriter>) Derive(ConnectSchema? schema, AvroMappingOptions mapping)
    {
        var writer = new ConnectAvroWriter(schema, mapping);
        return (writer.Schema, writer.Schema.RecordName(), target => Bind(writer, (AvroSchema)target));
    }

    protected override PayloadReader CreateReader(ParsedSchema schema, int? version)
    {
        var reader = new ConnectAvroReader((AvroSchema)schema, Mapping, version);
        return (payload, _) => reader.Read(schema.ToPayload(payload));
    }

    private PayloadWriter Bind(ConnectAvroWriter writer, AvroSchema target)
    {
        var resolver = target == writer.Schema ? null : new AvroResolver(writer.Schema, target);
        return value =>
        {
            buffer.SetLength(0);
            writer.Write(buffer, value);
            var written = new ArraySegment<byte>(buffer.GetBuffer(), 0, (int)buffer.Length);
            var payload = resolver?.Resolve(written) ?? written;
            return target.Root.Kind == AvroKind.Bytes ? target.Frame(0, payload).AsSpan(ConfluentFraming.IdPrefixBytes) : payload;
        };
    }
}
