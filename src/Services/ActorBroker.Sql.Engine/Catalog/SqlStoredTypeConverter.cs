using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Catalog;

/// <summary>Stores a type as its SQL text.</summary>
internal sealed class SqlStoredTypeConverter : JsonConverter<SqlType>
{
    public override SqlType Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        try
        {
            return SqlTypeResolver.Resolve(SqlParser.ParseType(reader.GetString()!), null);
        }
        catch (SqlException error)
        {
            throw new JsonException(error.Message, error);
        }
    }

    public override void Write(Utf8JsonWriter writer, SqlType value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
