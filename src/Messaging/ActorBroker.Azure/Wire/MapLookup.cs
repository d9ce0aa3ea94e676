using System.Text;
using Amqp.Types;

namespace ActorBroker.Azure.Wire;

/// <summary>Reads decoded values leniently, because clients mix up strings and symbols, and the widths of integers.</summary>
internal static class MapLookup
{
    /// <summary>Returns the value whose key is a name, as a string or a symbol; null if it is missing.</summary>
    public static object? Find(this Map? map, string name) => map.TryFind(name, out var value) ? value : null;

    public static bool TryFind(this Map? map, string name, out object? value)
    {
        value = null;
        return map is not null && (map.TryGetValue(new Symbol(name), out value) || map.TryGetValue(name, out value));
    }

    /// <summary>Returns a string, a symbol or UTF-8 bytes as text, also from within a described value; null for anything else.</summary>
    public static string? AsText(object? value) => value switch
    {
        string text => text,
        Symbol symbol => symbol,
        byte[] bytes => Encoding.UTF8.GetString(bytes),
        DescribedValue described => AsText(described.Value),
        _ => null,
    };

    /// <summary>Returns an integer of any width that fits; null for anything else.</summary>
    public static long? AsInteger(object? value) =>
        value is ulong number ? number <= long.MaxValue ? (long)number : null : Queues.Messages.FieldTable.AsInteger(value);
}
