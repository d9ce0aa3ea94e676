using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium;

/// <summary>Truncates, hides or hashes the values of columns.</summary>
/// <param name="Parameter">The schema parameter that marks such a column.</param>
/// <param name="Apply">Takes a value and the column's declared length.</param>
internal sealed record ColumnMask(NamePatterns Columns, (string Name, string Value) Parameter, Func<object?, int, object?> Apply)
{
    private static readonly (string, string) Masked = ("masked", "true");

    public bool Truncates => Parameter != Masked;

    /// <summary>Returns the configured masks, those that reveal least first.</summary>
    public static ColumnMask[] From(
        IReadOnlyDictionary<string, string> masks,
        IReadOnlyDictionary<string, string> hashes,
        IReadOnlyDictionary<string, string> truncations) =>
    [
        .. masks.Select(static entry => Hide("column.mask.with." + entry.Key, entry.Value)),
        .. hashes.Select(static entry => Hash(entry.Key, entry.Value)),
        .. truncations.Select(static entry => Truncate("column.truncate.to." + entry.Key, entry.Value)),
    ];

    private static ColumnMask Hide(string setting, string columns)
    {
        var asterisks = new string('*', LengthIn(setting, ushort.MaxValue));
        return new(new(setting, columns), Masked, (_, _) => asterisks);
    }

    private static ColumnMask Truncate(string setting, string columns)
    {
        var length = LengthIn(setting, int.MaxValue);
        return new(new(setting, columns), ("truncateLength", $"{length}"), (value, _) => value switch
        {
            string text when text.Length > length => text[..(char.IsLowSurrogate(text[length]) ? length - 1 : length)],
            byte[] bytes when bytes.Length > length => bytes[..length],
            _ => value,
        });
    }

    private static ColumnMask Hash(string suffix, string columns)
    {
        var setting = "column.mask.hash." + suffix;
        var isV2 = suffix.StartsWith("v2.", StringComparison.Ordinal);
        var parts = suffix[(isV2 ? 3 : 0)..].Split(".with.salt.", 2);
        var algorithm = new HashAlgorithmName(parts[0].Replace("-", "").ToUpperInvariant());
        if (parts.Length != 2 || algorithm.Name is not ("MD5" or "SHA1" or "SHA256" or "SHA384" or "SHA512"))
        {
            throw new PluginSettingsException(
                setting, "Expected column.mask.hash.[v2.]ALGORITHM.with.salt.SALT, with MD5, SHA-1, SHA-256, SHA-384 or SHA-512.");
        }

        var salt = Encoding.UTF8.GetBytes(parts[1]);
        return new(new(setting, columns), Masked, (value, length) =>
        {
            if (value is not string text)
            {
                return null;
            }

            byte[] input = [.. salt, .. isV2 ? Encoding.UTF8.GetBytes(text) : SerializeLikeJava(text)];
            var digest = Convert.ToHexStringLower(CryptographicOperations.HashData(algorithm, input));
            return digest[..Math.Min(length, digest.Length)];
        });
    }

    // The first version hashes the output of ObjectOutputStream, which encodes each surrogate separately.
    private static byte[] SerializeLikeJava(string text)
    {
        var body = text.SelectMany(static unit => char.IsSurrogate(unit)
            ? [0xED, (byte)(0x80 | ((unit >> 6) & 0x3F)), (byte)(0x80 | (unit & 0x3F))]
            : Encoding.UTF8.GetBytes([unit])).ToArray();
        var length = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(length, body.Length);
        byte[] tag = body.Length <= ushort.MaxValue ? [0x74, .. length[^2..]] : [0x7C, .. length];
        return [0xAC, 0xED, 0, 5, .. tag, .. body];
    }

    private static int LengthIn(string setting, int max) => setting.Split('.') is [_, _, _, var digits, "chars"]
        && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var length) && length <= max
            ? length
            : throw new PluginSettingsException(setting, $"The name must end with a length of at most {max} and \".chars\".");
}
