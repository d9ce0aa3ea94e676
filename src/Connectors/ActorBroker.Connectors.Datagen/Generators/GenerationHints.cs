using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Schemas;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>The lengths from a minimum up to, but excluding, an end.</summary>
/// <param name="End">Null if the hint gives only a minimum.</param>
internal readonly record struct LengthRange(int Min, int? End)
{
    private const int DefaultSpread = 8;

    /// <summary>Gets the range of a value without a <c>length</c> hint.</summary>
    public static LengthRange Default => new(8, 16);

    public int Next(SeededRandom random) => (int)random.Next(Min, End ?? (Min + DefaultSpread));
}

/// <summary>An <c>arg.properties</c> object, or an object in one. It tracks which of its members have been read.</summary>
/// <param name="path">The field that the hints belong to.</param>
/// <param name="prefix">The names of the enclosing hints, each followed by a dot.</param>
internal sealed class GenerationHints(JsonObject members, string path, string prefix = "")
{
    public const string Property = "arg.properties";

    private readonly Dictionary<string, GenerationHints?> read = [];

    public string Path => path;

    /// <summary>Gets the full names of the hints that no generator has read.</summary>
    public IEnumerable<string> Unread => members.SelectMany(member =>
        read.TryGetValue(member.Key, out var nested) ? nested?.Unread ?? [] : [prefix + member.Key]);

    public JsonNode? this[string name]
    {
        get
        {
            read.TryAdd(name, null);
            return members[name];
        }
    }

    public static GenerationHints Of(JsonNode? hints, string path) => hints is null or JsonObject
        ? new(hints as JsonObject ?? [], path)
        : throw new FormatException($"{Property} of {path} must be an object");

    public bool Has(string name) => members[name] is not null;

    public FormatException Error(string name, string problem) => new($"the hint {prefix}{name} of {path} {problem}");

    /// <summary>Rejects a hint that determines the value together with another one that does.</summary>
    public void RequireAlone(string name)
    {
        if (Array.Find(["options", "iteration", "range", "regex", "length"], other => other != name && Has(other)) is { } conflict)
        {
            throw Error(name, $"cannot be combined with {conflict}");
        }
    }

    public GenerationHints? Nested(string name) => this[name] switch
    {
        null => null,
        JsonObject nested => read[name] ??= new(nested, path, $"{prefix}{name}."),
        _ => throw Error(name, "must be an object"),
    };

    public string? Text(string name) => this[name] is { } node ? SchemaJson.TextOf(node) ?? throw Error(name, "must be a string") : null;

    public bool? Flag(string name) => this[name]?.GetValueKind() switch
    {
        null => null,
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        _ => throw Error(name, "must be true or false"),
    };

    public long? Integer(string name, long min, long max) => this[name] is not { } node ? null
        : long.TryParse(SchemaJson.NumberOf(node), CultureInfo.InvariantCulture, out var number) && number >= min && number <= max ? number
        : throw Error(name, $"must be an integer from {min} to {max}");

    public double? Real(string name, double limit = double.MaxValue) => this[name] is not { } node ? null
        : double.TryParse(SchemaJson.NumberOf(node), CultureInfo.InvariantCulture, out var number) && Math.Abs(number) <= limit ? number
        : throw Error(name, "must be a number that its type can hold");

    /// <summary>Returns the bounds of <c>range</c>, of which the upper one is excluded, or null without that hint.</summary>
    public (T Min, T End)? Range<T>(Func<GenerationHints, string, T?> readBound, T min, T end)
        where T : struct, IComparisonOperators<T, T, bool>
    {
        if (Nested("range") is not { } range)
        {
            return null;
        }

        (min, end) = (readBound(range, "min") ?? min, readBound(range, "max") ?? end);
        return min < end ? (min, end) : throw Error("range", "needs a min below its max, which is excluded");
    }

    /// <param name="limit">The greatest length that fits in a record.</param>
    public LengthRange? Length(int limit)
    {
        if (members["length"] is not JsonObject)
        {
            return Integer("length", 0, limit) is { } exact ? new((int)exact, (int)exact + 1) : null;
        }

        var bounds = Nested("length")!;
        var (min, end) = (bounds.Integer("min", 0, limit), bounds.Integer("max", 0, limit + 1L));
        return (min ?? end) is null || end <= (min ?? 0)
            ? throw Error("length", "needs a min below its max, which is excluded")
            : new((int)(min ?? 0), (int?)end);
    }
}
