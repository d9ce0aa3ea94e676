using System.Buffers;
using ActorBroker.Client.Serdes;
using ActorBroker.Connect;
using ActorBroker.Schemas;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Writes rows with a given schema id, or with a schema that it derives and registers before the first row.</summary>
internal sealed class SchemaRowWriter(SqlRecordPart part, int[] slots, RecordCodec? registry) : SqlRowWriter(part, slots)
{
    private readonly Lock gate = new();
    private Action<object?[], IBufferWriter<byte>>? write;

    protected override void Encode(object?[] row, IBufferWriter<byte> output)
    {
        try
        {
            lock (gate)
            {
                (write ??= Bind())(row, output);
            }
        }
        catch (Exception error) when (write is null && error is ConnectDataException or FormatException)
        {
            throw new SqlException($"Failed to get a schema for {Part.Subject}: {error.Message}", default, error);
        }
        catch (ConnectDataException error)
        {
            throw new FormatException($"Failed to write {Part.Format.Name} for {Part.Subject}: {error.Message}", error);
        }
    }

    private Action<object?[], IBufferWriter<byte>> Bind()
    {
        var found = Part.Format.UsesRegistry
            ? SqlSchemas.Wait(registry, (source, timeout) => SqlSchemas.GetWriterSchemaAsync(Part, source, timeout))
            : null;
        var schema = found?.Parsed ?? SqlSchemaCodec.Derive(Part);
        if (Part.Format.Kind == SqlFormatKind.JsonSr
            && schema.Canonicalize(normalize: true) == SqlSchemaCodec.Derive(Part).Canonicalize(normalize: true))
        {
            // Rows always match the derived schema, so they need no validation.
            var (prefix, json) = (ConfluentFraming.Frame(found!.Id, []), new JsonRowWriter(Part, Slots));
            return (row, output) =>
            {
                output.Write(prefix);
                json.Write(row, output);
            };
        }

        var (codec, type) = (SqlSchemaCodec.Create(schema, Part.Format), SqlSchemaCodec.TypeOf(Part));
        var (convert, encode) = (SqlConnectValues.CreateConverter(type, codec.Schema), codec.CreateEncoder());
        return (row, output) =>
        {
            var payload = encode(convert(IsBare ? row[Slots[0]] : new SqlStruct(type, Array.ConvertAll(Slots, slot => row[slot])))!);
            output.Write(found is null ? payload : schema.Frame(found.Id, payload, codec.MessageIndexes));
        };
    }
}
