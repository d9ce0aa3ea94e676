using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Declarations;

/// <summary>The text of a declaration file.</summary>
/// <param name="Directory">The base of relative paths in the file.</param>
internal sealed record DeclarationSource(string Name, string Directory, string Text)
{
    public const string StandardInput = "-";
    public const string EndMarker = "# end";

    /// <summary>Gets whether the file is provably complete. YAML that is cut off is often still valid, but JSON is not.</summary>
    public bool IsComplete => Text.AsSpan().Trim() is var text
        && (text is ['{', ..] || text[(text.LastIndexOfAny('\n', '\r') + 1)..].Equals(EndMarker, StringComparison.Ordinal));

    public static async Task<DeclarationSource> ReadAsync(CommandContext context, string path, CancellationToken cancellation)
    {
        if (path != StandardInput)
        {
            var text = TextInput.ReadText(path, TextInput.MaxDataBytes);
            return new(path, Path.GetDirectoryName(Path.GetFullPath(path))!, text);
        }

        var (input, chunk) = (context.OpenInput(), new byte[64 * 1024]);
        using var content = new MemoryStream();
        while (await input.ReadAsync(chunk, cancellation) is > 0 and var count)
        {
            content.Write(chunk, 0, count);
            if (content.Length > TextInput.MaxDataBytes)
            {
                throw CommandException.Usage($"standard input is larger than the limit of {TextInput.MaxDataBytes >> 20} MiB.");
            }
        }

        var decoded = TextInput.Decode(TextInput.ToByteEncoding(content.ToArray()).Span);
        return decoded.Contains('\0')
            ? throw CommandException.Usage("standard input contains a NUL byte. Send plain text in UTF-8.")
            : new("standard input", "", decoded);
    }
}
