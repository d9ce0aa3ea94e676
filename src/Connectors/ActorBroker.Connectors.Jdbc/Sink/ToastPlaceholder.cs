using System.Globalization;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Recognizes the marker that CDC sends for an unchanged large value. It takes a different form in each type.</summary>
internal sealed class ToastPlaceholder
{
    private readonly string text;
    private readonly byte[] bytes;
    private readonly BigInteger number;
    private readonly string uuid;

    public ToastPlaceholder(string text)
    {
        (this.text, bytes) = (text, Encoding.UTF8.GetBytes(text));
        number = new(bytes, isBigEndian: true);

        // A name-based UUID (RFC 9562, version 3).
        var hash = MD5.HashData(bytes);
        (hash[6], hash[8]) = ((byte)((hash[6] & 0x0F) | 0x30), (byte)((hash[8] & 0x3F) | 0x80));
        uuid = new Guid(hash, bigEndian: true).ToString();
    }

    public bool Matches(object? value) => bytes.Length > 0 && value switch
    {
        string other => other == text || other == uuid,
        byte[] other => other.AsSpan().SequenceEqual(bytes),
        ConnectDecimal other => other.Unscaled == number,
        ConnectStruct { Values: [int, byte[] unscaled] } => Matches(unscaled),
        ConnectMap { Entries: [var only] } => Matches(only.Key),
        IReadOnlyList<object?> and [var only] => Matches(only),
        IReadOnlyList<object?> items => items.Count == bytes.Length
            && items.Zip(bytes).All(static pair => Convert.ToString(pair.First, CultureInfo.InvariantCulture) == $"{pair.Second}"),
        _ => false,
    };
}
