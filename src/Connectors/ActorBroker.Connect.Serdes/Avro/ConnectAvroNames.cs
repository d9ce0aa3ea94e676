using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

/// <summary>The type and parameter names that Confluent's converter stores in schemas.</summary>
internal static class ConnectAvroNames
{
    public const string Prefix = "io.confluent.connect.avro.";
    public const string UnnamedStruct = Prefix + "ConnectDefault";
    public const string Schemaless = Prefix + "Anything";
    public const string MapEntry = Prefix + "MapEntry";
    public const string UnionStruct = Prefix + "Union";
    public const string EnumName = Prefix + "Enum";
    public const string EnumDoc = Prefix + "enum.doc.";
    public const string EnumDefault = Prefix + "enum.default.";
    public const string RecordDoc = Prefix + "record.doc";
    public const string FieldDoc = Prefix + "field.doc.";

    /// <summary>Marks a default that came from an Avro field rather than from <c>connect.default</c>.</summary>
    public const string FieldDefault = Prefix + "field.default";

    public const string FixedSize = "connect.fixed.size";
    public const string Precision = "connect.decimal.precision";
    public const int DefaultPrecision = 64;

    public static JsonNode? Property(this AvroType type, string name) => Array.Find(type.Properties, pair => pair.Key == name).Value;

    public static string? TextProperty(this AvroType type, string name) => SchemaJson.TextOf(type.Property(name));

    /// <summary>Returns whether an array of this type represents a map whose keys are not strings.</summary>
    public static bool IsMapEntry(this AvroType type) => type.Fields.Keys.SequenceEqual(["key", "value"])
        && (type.FullName == MapEntry || type.TextProperty("connect.internal.type") == "MapEntry");

    /// <summary>Returns the other branch of a union of null and one type, or null for any other type.</summary>
    public static AvroType? OptionalBranch(this AvroType type) => type.Children switch
    {
        [{ Kind: AvroKind.Null }, var second] => second,
        [var first, { Kind: AvroKind.Null }] => first,
        _ => null,
    };

    /// <summary>URL-encodes a name first, so that most distinct names stay distinct.</summary>
    public static string Scrub(string name)
    {
        var encoded = string.Concat(WebUtility.UrlEncode(name).Select(static letter =>
            char.IsAsciiLetterOrDigit(letter) ? letter.ToString() : letter is '!' or '(' or ')' ? $"_{(int)letter:X2}" : "_"));
        return name is [var first, ..] && (char.IsAsciiLetter(first) || first == '_') ? encoded : "x" + encoded;
    }
}
