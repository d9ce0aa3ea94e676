using System.Globalization;
using System.Text.Json;

namespace ActorBroker.Schemas;

/// <summary>A JSON value being encoded. It knows its location, so that errors can name it.</summary>
internal sealed class JsonDatum(JsonElement value, JsonDatum? parent = null, string? name = null, int index = 0)
{
    public JsonElement Value => value;

    public JsonValueKind Kind => value.ValueKind;

    public int Depth { get; } = parent is null ? 0 : parent.Depth + 1;

    /// <summary>Gets whether the value may also use the forms of a <see cref="JsonPreview"/>, which then take precedence.</summary>
    public bool IsPreview { get; init; } = parent?.IsPreview ?? false;

    public string Name => name ?? "";

    private string Path => parent is null ? "$" : name is null ? $"{parent.Path}[{index}]" : $"{parent.Path}.{name}";

    private string? Digits => Kind switch { JsonValueKind.Number => value.GetRawText(), JsonValueKind.String => Text(), _ => null };

    public FormatException Error(string message) => new($"{Path}: {message}");

    public string Text() => Kind == JsonValueKind.String ? value.GetString()! : throw Error("expected a string");

    public bool Boolean() => Kind is JsonValueKind.True or JsonValueKind.False ? value.GetBoolean() : throw Error("expected true or false");

    public T Integer<T>()
        where T : struct, System.Numerics.IBinaryInteger<T>, System.Numerics.IMinMaxValue<T> =>
        T.TryParse(Digits, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Error($"expected an integer from {T.MinValue} to {T.MaxValue}");

    public T Real<T>()
        where T : struct, System.Numerics.IFloatingPoint<T> =>
        T.TryParse(Digits, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && (T.IsFinite(number) || Digits is "NaN" or "Infinity" or "-Infinity")
            ? T.IsNaN(number) ? T.CopySign(number, T.One) : number // .NET's NaN has the sign bit, unlike Java's.
            : throw Error("expected a number within the range of the type");

    /// <summary>Returns the bytes of a preview's hexadecimal form, or null for any other value.</summary>
    public byte[]? Hex() => IsPreview && Text() is ['0', 'x', .. var digits] && digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit)
        ? Convert.FromHexString(digits)
        : null;

    public IEnumerable<JsonDatum> Items() => Kind == JsonValueKind.Array
        ? value.EnumerateArray().Select((item, position) => new JsonDatum(item, this, index: position))
        : throw Error("expected an array");

    public IEnumerable<JsonDatum> Properties() => Kind == JsonValueKind.Object
        ? value.EnumerateObject().Select(property => new JsonDatum(property.Value, this, property.Name))
        : throw Error("expected an object");
}
