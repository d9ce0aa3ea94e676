using System.Buffers;
using System.Text;

namespace ActorBroker.Connect.Data.Converters;

internal sealed class ConnectStringOptions : PlainConverterOptions
{
    [Setting("converter.encoding", "The character encoding, such as UTF-8, UTF-16 or ISO-8859-1.")]
    public string Encoding { get; init; } = "UTF-8";
}

[Plugin("org.apache.kafka.connect.storage.StringConverter")]
internal sealed class ConnectStringConverter : LocalConverter<ConnectStringOptions>
{
    private Encoding encoding = null!;
    private bool hasByteOrderMark;
    private bool isUnicode;

    protected override ConnectSchema NullSchema { get; } = ConnectSchema.String.Optional();

    protected override void Configure()
    {
        var name = string.Concat(Options.Encoding.Where(char.IsLetterOrDigit)).ToLowerInvariant();
        (hasByteOrderMark, isUnicode) = (name == "utf16", name.StartsWith("utf", StringComparison.Ordinal));
        name = name switch
        {
            "utf8" => "utf-8",
            "utf16" or "utf16be" => "utf-16be",
            "utf32" or "utf32be" => "utf-32be",
            ['i', 's', 'o', '8', '8', '5', '9', .. var part] => $"iso-8859-{part}",
            ['c', 'p', '1', '2', '5', var digit] => $"windows-125{digit}",
            _ => Options.Encoding,
        };
        try
        {
            var (unmappable, malformed) = (EncoderFallback.ReplacementFallback, new DecoderReplacementFallback("\uFFFD"));
            encoding = (isUnicode ? null : CodePagesEncodingProvider.Instance.GetEncoding(name, unmappable, malformed))
                ?? Encoding.GetEncoding(name, unmappable, malformed);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            throw new PluginSettingsException("converter.encoding", "Unknown encoding. Use a name such as UTF-8 or ISO-8859-1.");
        }
    }

    protected override void Write(ConnectData data, IBufferWriter<byte> output)
    {
        var text = JavaText.Of(data.Value);
        if (hasByteOrderMark && text.Length > 0)
        {
            output.Write(encoding.Preamble);
        }

        if (!isUnicode && text.Any(char.IsSurrogate) && encoding.WebName != "gb18030")
        {
            // Java replaces a surrogate pair with one question mark, and .NET with two.
            text = string.Concat(text.EnumerateRunes().Select(static rune => rune.IsBmp ? (char)rune.Value : '?'));
        }

        encoding.GetBytes(text, output);
    }

    protected override ConnectData Read(ReadOnlySpan<byte> bytes) => new(NullSchema, bytes switch
    {
        [0xFF, 0xFE, .. var rest] when hasByteOrderMark => Encoding.Unicode.GetString(rest),
        [0xFE, 0xFF, .. var rest] when hasByteOrderMark => encoding.GetString(rest),
        _ => encoding.GetString(bytes),
    });
}
