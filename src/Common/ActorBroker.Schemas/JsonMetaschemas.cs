using System.Text.Json;
using System.Text.Json.Serialization;
using Json.Schema;

namespace ActorBroker.Schemas;

/// <summary>The drafts' own metaschemas, which a schema can refer to without a reference. JsonSchema.Net has all but draft 4.</summary>
internal static class JsonMetaschemas
{
    /// <summary>The constraints of draft 4's keywords. The definitions have the names under which schemas refer to them.</summary>
    private const string Draft4 = """
        {
          "$schema": "http://json-schema.org/draft-04/schema#", "id": "http://json-schema.org/draft-04/schema#", "type": "object",
          "properties": {
            "$schema": {"type": "string"}, "id": {"type": "string"}, "title": {"type": "string"}, "description": {"type": "string"},
            "format": {"type": "string"}, "pattern": {"type": "string"}, "default": {},
            "minimum": {"type": "number"}, "maximum": {"type": "number"},
            "multipleOf": {"type": "number", "minimum": 0, "exclusiveMinimum": true},
            "exclusiveMinimum": {"type": "boolean"}, "exclusiveMaximum": {"type": "boolean"}, "uniqueItems": {"type": "boolean"},
            "minLength": {"$ref": "#/definitions/positiveInteger"}, "maxLength": {"$ref": "#/definitions/positiveInteger"},
            "minItems": {"$ref": "#/definitions/positiveInteger"}, "maxItems": {"$ref": "#/definitions/positiveInteger"},
            "minProperties": {"$ref": "#/definitions/positiveInteger"}, "maxProperties": {"$ref": "#/definitions/positiveInteger"},
            "enum": {"type": "array", "minItems": 1, "uniqueItems": true}, "required": {"$ref": "#/definitions/stringArray"},
            "type": {"anyOf": [
              {"$ref": "#/definitions/simpleTypes"},
              {"allOf": [{"$ref": "#/definitions/stringArray"}, {"items": {"$ref": "#/definitions/simpleTypes"}}]}]},
            "not": {"$ref": "#"}, "allOf": {"$ref": "#/definitions/schemaArray"}, "anyOf": {"$ref": "#/definitions/schemaArray"},
            "oneOf": {"$ref": "#/definitions/schemaArray"}, "items": {"anyOf": [{"$ref": "#"}, {"$ref": "#/definitions/schemaArray"}]},
            "additionalProperties": {"anyOf": [{"$ref": "#"}, {"type": "boolean"}]},
            "additionalItems": {"$ref": "#/properties/additionalProperties"},
            "properties": {"type": "object", "additionalProperties": {"$ref": "#"}},
            "patternProperties": {"$ref": "#/properties/properties"}, "definitions": {"$ref": "#/properties/properties"},
            "dependencies": {"type": "object", "additionalProperties": {"anyOf": [{"$ref": "#"}, {"$ref": "#/definitions/stringArray"}]}}
          },
          "dependencies": {"exclusiveMinimum": ["minimum"], "exclusiveMaximum": ["maximum"]},
          "definitions": {
            "simpleTypes": {"enum": ["null", "boolean", "integer", "number", "string", "array", "object"]},
            "positiveInteger": {"type": "integer", "minimum": 0}, "positiveIntegerDefault0": {"$ref": "#/definitions/positiveInteger"},
            "stringArray": {"type": "array", "minItems": 1, "uniqueItems": true, "items": {"type": "string"}},
            "schemaArray": {"type": "array", "minItems": 1, "items": {"$ref": "#"}}
          }
        }
        """;

    /// <summary>Returns the text of the metaschema at an address, with either scheme; null if there is none.</summary>
    public static string? Find(Uri address) => address is not { Scheme: "http" or "https", Authority: "json-schema.org" } ? null
        : address.PathAndQuery == "/draft-04/schema" ? Draft4
        : FindInLibrary(address.PathAndQuery) is { } schema ? JsonSerializer.Serialize(schema, MetaschemaJson.Default.JsonSchema)
        : null;

    private static JsonSchema? FindInLibrary(string path) => path switch
    {
        "/draft-06/schema" => MetaSchemas.Draft6,
        "/draft-07/schema" => MetaSchemas.Draft7,
        "/draft/2019-09/schema" => MetaSchemas.Draft201909,
        "/draft/2019-09/meta/core" => MetaSchemas.Core201909,
        "/draft/2019-09/meta/applicator" => MetaSchemas.Applicator201909,
        "/draft/2019-09/meta/validation" => MetaSchemas.Validation201909,
        "/draft/2019-09/meta/meta-data" => MetaSchemas.Metadata201909,
        "/draft/2019-09/meta/format" => MetaSchemas.Format201909,
        "/draft/2019-09/meta/content" => MetaSchemas.Content201909,
        "/draft/2020-12/schema" => MetaSchemas.Draft202012,
        "/draft/2020-12/meta/core" => MetaSchemas.Core202012,
        "/draft/2020-12/meta/applicator" => MetaSchemas.Applicator202012,
        "/draft/2020-12/meta/unevaluated" => MetaSchemas.Unevaluated202012,
        "/draft/2020-12/meta/validation" => MetaSchemas.Validation202012,
        "/draft/2020-12/meta/meta-data" => MetaSchemas.Metadata202012,
        "/draft/2020-12/meta/format-annotation" => MetaSchemas.FormatAnnotation202012,
        "/draft/2020-12/meta/format-assertion" => MetaSchemas.FormatAssertion202012,
        "/draft/2020-12/meta/content" => MetaSchemas.Content202012,
        _ => null,
    };
}

[JsonSerializable(typeof(JsonSchema))]
internal sealed partial class MetaschemaJson : JsonSerializerContext;
