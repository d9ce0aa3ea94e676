using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Model.Text;

namespace ActorBroker.Configuration;

/// <summary>Reads the keys under <c>encryption</c>. Its errors never show a key.</summary>
internal static class EncryptionBinder
{
    private const string KeysSetting = "encryption.keys";
    private const string FileSetting = "encryption.keys-file";
    private const string LostPrefix = "lost:";
    private const string Advice = "Create a key with: openssl rand -base64 32";

    public static EncryptionOptions Bind(SettingsReader read, EncryptionOptions options)
    {
        var text = read.OptionalText(KeysSetting);
        if (text is not null && options.KeysFile is not null)
        {
            read.Add(FileSetting, $"set either this file or {KeysSetting}, not both.");
            return options;
        }

        if (text is null && options.KeysFile is null)
        {
            read.Warn(KeysSetting, "is empty, so secrets are stored in the clear.");
            return options;
        }

        try
        {
            return options with { Keys = text is null ? ReadFile(options.KeysFile!) : Parse(text, "the value") };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            read.Add(text is null ? FileSetting : KeysSetting, error.Message);
            return options;
        }
    }

    /// <exception cref="IOException">The file cannot be read, or is not a list of keys.</exception>
    public static KeyRing ReadFile(string path) => Parse(TextInput.ReadText(path), path);

    /// <exception cref="IOException">The text is not a list of keys.</exception>
    public static KeyRing Parse(string text, string source)
    {
        var keys = new Dictionary<string, byte[]?>();
        List<string?> order = [];
        foreach (var (index, line) in text.Split('\n').Index())
        {
            var entries = line.Split('#')[0].Split([',', ';'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            foreach (var entry in entries.Select(static entry => entry.Trim('"', '\'')))
            {
                var place = $"{source}, line {index + 1}";
                if (entry.Equals("none", StringComparison.OrdinalIgnoreCase))
                {
                    order.Add(order is [] ? null : throw new IOException($"{place}: none turns encryption off, and must come first."));
                }
                else if (entry.StartsWith(LostPrefix, StringComparison.OrdinalIgnoreCase))
                {
                    keys.TryAdd(ParseId(entry[LostPrefix.Length..].Trim(), place), null);
                }
                else
                {
                    var key = ParseKey(entry, place);
                    var id = KeyRing.IdOf(key);
                    keys[id] = key;
                    order.Add(id);
                }
            }
        }

        return order is [var first, ..] ? new(keys, first) : throw new IOException($"{source} contains no key. {Advice}");
    }

    private static string ParseId(string text, string place) => text.Length == KeyRing.IdLength && text.All(char.IsAsciiHexDigit)
        ? text.ToLowerInvariant()
        : throw new IOException($"{place}: expected a key's id of {KeyRing.IdLength} hexadecimal digits after {LostPrefix}");

    private static byte[] ParseKey(string text, string place)
    {
        var key = Decode(text);
        var found = key is null ? "other text. Remove names and headings, or start them with #" : $"{key.Length} bytes";
        return key?.Length == KeyRing.KeyBytes
            ? key
            : throw new IOException($"{place}: expected {KeyRing.KeyBytes} bytes in Base64 or hexadecimal, found {found}. {Advice}");
    }

    private static byte[]? Decode(string text)
    {
        if (text.Length % 2 == 0 && text.All(char.IsAsciiHexDigit))
        {
            return Convert.FromHexString(text);
        }

        var padded = text.Replace('-', '+').Replace('_', '/').PadRight((text.Length + 3) / 4 * 4, '=');
        var bytes = new byte[padded.Length];
        return !text.Any(char.IsWhiteSpace) && Convert.TryFromBase64String(padded, bytes, out var length) ? bytes[..length] : null;
    }
}
