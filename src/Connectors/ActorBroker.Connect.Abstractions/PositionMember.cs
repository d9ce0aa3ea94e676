using System.Globalization;
using System.Text.Json;

namespace ActorBroker.Connect;

/// <summary>The JSON form of a value in a <see cref="SourcePosition"/>, which the worker and the test harness share.</summary>
internal static class PositionMember
{
    /// <summary>Starts the name of an offset's member that the REST API omits, so that the offset keeps Java's form.</summary>
    public const string PrivatePrefix = "__actorbroker.";

    /// <exception cref="ArgumentException">The value cannot be stored.</exception>
    public static void Check(string name, object? value)
    {
        var isValid = value switch
        {
            float number => float.IsFinite(number),
            double number => double.IsFinite(number),
            _ => value is null or string or bool or sbyte or byte or short or ushort or int or uint or long or ulong or decimal,
        };
        if (!isValid)
        {
            throw NotPrimitive(name);
        }
    }

    /// <summary>Formats a number or a boolean. A floating-point number never looks like an integer.</summary>
    public static string LiteralOf(string name, object value)
    {
        Check(name, value);
        var text = Convert.ToString(value, CultureInfo.InvariantCulture)!;
        return value switch
        {
            bool flag => flag ? "true" : "false",
            float or double when !text.AsSpan().ContainsAny('.', 'E') => text + ".0",
            _ => text,
        };
    }

    public static object? Read(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Number => value.TryGetInt64(out var integer) ? (object)integer : value.GetDouble(),
        JsonValueKind.True or JsonValueKind.False => value.GetBoolean(),
        JsonValueKind.String or JsonValueKind.Null => value.GetString(),
        _ => throw NotPrimitive(name),
    };

    /// <summary>Returns a value as it is read after it was stored.</summary>
    public static object? RoundTrip(string name, object? value) =>
        value is null or string ? value : Read(name, JsonElement.Parse(LiteralOf(name, value)));

    private static ArgumentException NotPrimitive(string name) =>
        new($"The member \"{name}\" of a partition or offset must be a string, a finite number, a boolean or null.");
}
