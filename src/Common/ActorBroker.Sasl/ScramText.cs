using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Sasl;

/// <summary>Reads the attributes of a SCRAM message in their order (RFC 5802, section 7): letter, equals sign, value, and a comma before the next.</summary>
internal ref struct ScramText(string text)
{
    public const string Digits = "0123456789abcdefghijklmnopqrstuvwxyz";

    /// <summary>130 bits.</summary>
    public const int NonceChars = 26;

    private ReadOnlySpan<char> rest = text;

    public readonly bool IsAtEnd => rest.IsEmpty;

    /// <summary>What has not been read yet.</summary>
    public readonly int Left => rest.Length;

    /// <summary>Random characters that stand in a message as they are; Kafka has as many.</summary>
    public static string NewNonce() => RandomNumberGenerator.GetString(Digits, NonceChars);

    /// <summary>False for bytes that are no UTF-8 or have a zero, which no message may.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out string text)
    {
        var valid = Utf8.IsValid(bytes) && !bytes.Contains((byte)0);
        text = valid ? Encoding.UTF8.GetString(bytes) : "";
        return valid;
    }

    public static string EncodeName(string name) => name.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);

    /// <summary>False when an equals sign stands for itself.</summary>
    public static bool TryDecodeName(string encoded, out string name)
    {
        name = encoded.Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "=", StringComparison.Ordinal);
        return name.Length > 0 && EncodeName(name) == encoded;
    }

    /// <summary>The next attribute, if it has this letter; its value is never empty.</summary>
    public bool TryRead(char letter, out string value)
    {
        value = "";
        if (rest.Length < 3 || rest[0] != letter || rest[1] != '=')
        {
            return false;
        }

        value = Next()[2..].ToString();
        return value.Length > 0;
    }

    /// <inheritdoc cref="TryRead"/>
    public bool TryReadBase64(char letter, out byte[] value)
    {
        value = [];
        if (!TryRead(letter, out var text))
        {
            return false;
        }

        var buffer = new byte[text.Length];
        var valid = Convert.TryFromBase64String(text, buffer, out var written);
        value = buffer[..written];
        return valid && written > 0;
    }

    /// <summary>The next part up to a comma, whatever it is.</summary>
    public ReadOnlySpan<char> Next()
    {
        var comma = rest.IndexOf(',');
        var next = comma < 0 ? rest : rest[..comma];
        rest = comma < 0 ? [] : rest[(comma + 1)..];
        return next;
    }
}
