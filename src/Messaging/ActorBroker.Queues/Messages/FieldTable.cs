using System.Text.Json.Serialization;

namespace ActorBroker.Queues.Messages;

/// <summary>An immutable list of typed fields, such as a message's headers or a queue's arguments.</summary>
/// <remarks>
/// A value is null, a Boolean, a signed or unsigned integer of up to 32 bits, a long, a float, a double, a string (see
/// <see cref="RawText"/>), a byte array, a <see cref="FieldDecimal"/>, a <see cref="FieldTimestamp"/>, a <see cref="TypedText"/>,
/// a table, or an object array.
/// </remarks>
[JsonConverter(typeof(FieldTableConverter))]
internal sealed class FieldTable(KeyValuePair<string, object?>[] fields)
{
    /// <summary>The deepest nesting of tables and arrays that a protocol may accept.</summary>
    public const int MaxDepth = 24;

    public static FieldTable Empty { get; } = new([]);

    public IReadOnlyList<KeyValuePair<string, object?>> Fields => fields;

    public int Count => fields.Length;

    /// <summary>Gets a field's value; null if it is missing or void.</summary>
    public object? this[string name] => TryGet(name, out var value) ? value : null;

    public static FieldTable Of(params (string Name, object? Value)[] fields) =>
        new(Array.ConvertAll(fields, static field => KeyValuePair.Create(field.Name, field.Value)));

    /// <summary>Returns the value of an integer of any width; null for any other type.</summary>
    public static long? AsInteger(object? value) => value switch
    {
        long number => number,
        int number => number,
        uint number => number,
        short number => number,
        ushort number => number,
        sbyte number => number,
        byte number => number,
        _ => null,
    };

    /// <summary>Compares values. Integers are equal whatever their width, and tables whatever their order.</summary>
    public static bool AreEqual(object? left, object? right) => (left, right) switch
    {
        (FieldTable one, FieldTable other) => one.Count == other.Count
            && one.Fields.All(field => other.TryGet(field.Key, out var value) && AreEqual(one[field.Key], value)),
        (byte[] one, byte[] other) => one.AsSpan().SequenceEqual(other),
        (object?[] one, object?[] other) => one.Length == other.Length && one.Zip(other, AreEqual).All(static same => same),
        (float one, double other) => one == other,
        (double one, float other) => one == other,
        _ => AsInteger(left) is { } number ? number == AsInteger(right) : Equals(left, right),
    };

    public bool TryGet(string name, out object? value)
    {
        foreach (var field in fields)
        {
            if (field.Key == name)
            {
                value = field.Value;
                return true;
            }
        }

        value = null;
        return false;
    }

    /// <summary>Returns a table in which a field is added or replaced.</summary>
    public FieldTable With(string name, object? value) => new([.. Without(name).Fields, new(name, value)]);

    /// <summary>Returns a table in which another table's fields are added or replaced.</summary>
    public FieldTable With(FieldTable other)
    {
        var names = other.Fields.Select(static field => field.Key).ToHashSet();
        return new([.. fields.Where(field => !names.Contains(field.Key)), .. other.Fields]);
    }

    public FieldTable Without(string name) => TryGet(name, out _) ? new(Array.FindAll(fields, field => field.Key != name)) : this;
}

/// <summary>The number <paramref name="Value"/> divided by ten to the power of <paramref name="Scale"/>.</summary>
internal readonly record struct FieldDecimal(byte Scale, int Value);

/// <summary>A time in seconds since 1970.</summary>
internal readonly record struct FieldTimestamp(long Seconds);
