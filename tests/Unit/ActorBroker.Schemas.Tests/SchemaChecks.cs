using System.Text;
using System.Text.Json;

namespace ActorBroker.Schemas.Tests;

/// <summary>Schemas and values in these tests are written with single quotes.</summary>
internal static class SchemaChecks
{
    public static string Quoted(string text) => text.Replace('\'', '"');

    public static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    public static string Join(int count, Func<int, string> item) => string.Join(',', Enumerable.Range(0, count).Select(item));

    public static SchemaSource Source(string text, params (string Name, string Text)[] references) =>
        new(Quoted(text)) { References = [.. references.Select(static one => new ReferencedSchema(one.Name, Quoted(one.Text)))] };

    public static string ToHex(this ParsedSchema schema, string json) =>
        Convert.ToHexStringLower(schema.Encode(JsonElement.Parse(Quoted(json))));

    /// <summary>Decodes from the middle of an array, as when the payload is part of a batch.</summary>
    public static string ToJson(this ParsedSchema schema, string hex) =>
        Encoding.UTF8.GetString(schema.Decode(Convert.FromHexString($"ff{hex}ff").AsMemory(1..^1)).Span).Replace('"', '\'');

    public static string Compact(this JsonPreview preview) => string.Concat(preview.Text.Split()).Replace('"', '\'');

    public static void Rejects(string reason, Func<object> action, int maxMiB = 32)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var message = Assert.Throws<FormatException>(action).Message;
        Assert.True(message.Contains(reason, StringComparison.Ordinal), message);
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) >> 20, 0, maxMiB);
    }
}
