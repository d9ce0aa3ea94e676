using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Converters;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Opens <c>{"schema":…,"payload":…}</c>, which Connect's JsonConverter writes by default.</summary>
internal static class SqlEnvelope
{
    private const int CachedSchemas = 16;

    [ThreadStatic]
    private static (ImpliedValueBudget Budget, JsonEnvelopeReader Reader, ConnectJsonWriter Writer)? converter;

    public static bool IsMember(string column) => column.ToUpperInvariant() is "SCHEMA" or "PAYLOAD";

    /// <summary>Returns the payload as plain JSON if it is an object, and otherwise nothing. It is valid until the next call.</summary>
    /// <param name="isRequired">Whether an envelope that cannot be read throws <see cref="FormatException"/>.</param>
    public static ReadOnlySpan<byte> PayloadOf(ReadOnlySpan<byte> json, bool isRequired = false) => PayloadOf(json, isRequired, out _);

    /// <inheritdoc cref="PayloadOf(ReadOnlySpan{byte}, bool)"/>
    public static ReadOnlySpan<byte> PayloadOf(ReadOnlySpan<byte> json, bool isRequired, out ConnectSchema? payloadSchema)
    {
        payloadSchema = null;
        var start = json.TrimStart("{ \t\r\n"u8);
        var schema = start.StartsWith("\"payload\""u8) ? start.LastIndexOf("\"schema\""u8) : start.StartsWith("\"schema\""u8) ? 0 : -1;
        if (schema < 0 || start[(schema + 8)..].TrimStart(": \t\r\n"u8) is not [(byte)'{' or (byte)'n', ..]
            || json.IndexOf("\"payload\""u8) < 0)
        {
            return [];
        }

        var (budget, reader, writer) = converter ??= Create();
        try
        {
            budget.Reset();
            var data = reader.Read(SqlSurrogates.RepairJson(json));
            payloadSchema = data.Schema;
            return writer.Payload(data) is [(byte)'{', ..] payload ? payload : [];
        }
        catch (ConnectDataException error)
        {
            return isRequired ? throw new FormatException($"The payload does not match its schema: {error.Message}", error) : [];
        }
    }

    private static (ImpliedValueBudget, JsonEnvelopeReader, ConnectJsonWriter) Create()
    {
        var budget = new ImpliedValueBudget();
        return (
            budget,
            new(new() { ReplaceNullWithDefault = false, Budget = budget }, CachedSchemas),
            new(CachedSchemas) { NumericDecimals = true, ReplaceNullWithDefault = false });
    }
}
