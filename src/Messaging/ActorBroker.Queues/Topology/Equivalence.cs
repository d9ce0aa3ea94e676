using System.Globalization;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Topology;

/// <summary>Compares a repeated declaration with the current one, and fails with RabbitMQ's text.</summary>
internal static class Equivalence
{
    public static void Check(string resource, string name, object received, object current)
    {
        if (!received.Equals(current))
        {
            throw Inequivalent(resource, name, $"'{Format(received)}'", $"'{Format(current)}'");
        }
    }

    public static void CheckArgument(string resource, string name, FieldTable received, FieldTable current)
    {
        var (one, other) = (received[name], current[name]);
        if (!FieldTable.AreEqual(one, other))
        {
            var isSameType = TypeOf(one) == TypeOf(other)
                || (FieldTable.AsInteger(one) is not null && FieldTable.AsInteger(other) is not null);
            throw Inequivalent(resource, name, Describe(one, isSameType), Describe(other, isSameType));
        }
    }

    /// <summary>Returns RabbitMQ's name for a value's type.</summary>
    public static string TypeOf(object? value) => value switch
    {
        null => "void",
        string or TypedText => "longstr",
        bool => "bool",
        sbyte => "byte",
        byte => "unsignedbyte",
        short => "short",
        ushort => "unsignedshort",
        int => "signedint",
        uint => "unsignedint",
        long => "long",
        float => "float",
        double => "double",
        byte[] => "binary",
        FieldDecimal => "decimal",
        FieldTimestamp => "timestamp",
        FieldTable => "table",
        _ => "array",
    };

    private static string Describe(object? value, bool isSameType) =>
        value is null ? "none" : isSameType ? $"'{Format(value)}'" : $"the value '{Format(value)}' of type '{TypeOf(value)}'";

    private static string? Format(object value) =>
        value is bool flag ? flag ? "true" : "false" : Convert.ToString(value, CultureInfo.InvariantCulture);

    private static QueueException Inequivalent(string resource, string name, string received, string current) =>
        QueueException.Invalid($"inequivalent arg '{name}' for {resource}: received {received} but current is {current}");
}
