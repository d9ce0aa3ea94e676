using System.Text.Json.Nodes;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Api;

/// <summary>Describes columns and types in ksqlDB's JSON.</summary>
internal static class SqlColumnJson
{
    public static JsonObject Column(SqlSourceColumn column)
    {
        var json = Field(column.Name, column.Type);
        if (column.Role != SqlColumnRole.Value)
        {
            json["type"] = column.Role == SqlColumnRole.Key ? "KEY" : "HEADER";
        }

        if (column.HeaderKey is not null)
        {
            json["headerKey"] = column.HeaderKey;
        }

        return json;
    }

    public static JsonObject Schema(SqlType type)
    {
        var json = new JsonObject
        {
            ["type"] = type.BaseName,
            ["fields"] = type.Kind == SqlTypeKind.Struct
                ? new JsonArray([.. type.Fields.Select(static field => Field(field.Name, field.Type))])
                : null,
            ["memberSchema"] = type.Kind is SqlTypeKind.Array or SqlTypeKind.Map ? Schema(type.Element) : null,
        };
        if (type.Kind == SqlTypeKind.Decimal)
        {
            json["parameters"] = new JsonObject { ["precision"] = type.Precision, ["scale"] = type.Scale };
        }
        else if (type.Kind == SqlTypeKind.Map && type.Key != SqlType.String)
        {
            json["keySchema"] = Schema(type.Key);
        }

        return json;
    }

    private static JsonObject Field(string name, SqlType type) => new() { ["name"] = name, ["schema"] = Schema(type) };
}
