using System.Text;

namespace ActorBroker.Model.Security;

/// <summary>A login module as Kafka's <c>sasl.jaas.config</c> names it, of brokers and clients: <c>module.Class required name="value" name2=value;</c>.</summary>
public sealed class JaasEntry
{
    private static readonly string[] Flags = ["required", "requisite", "sufficient", "optional"];

    private readonly Dictionary<string, string> options = [];

    private JaasEntry(string module) => Module = module;

    /// <summary>The name of the module's class.</summary>
    public string Module { get; }

    /// <summary>The module's options by their names; of several with one name the last.</summary>
    public IReadOnlyDictionary<string, string> Options => options;

    /// <summary>The value of an option; null where it is not there.</summary>
    public string? Find(string option) => options.GetValueOrDefault(option);

    /// <exception cref="FormatException">It is no such text, or has several modules. The message has no values, which may be secrets.</exception>
    public static JaasEntry Parse(string text)
    {
        var position = 0;
        var entry = new JaasEntry(Word(text, ref position));
        if (entry.Module.Length == 0 || !Flags.Contains(Word(text, ref position), StringComparer.OrdinalIgnoreCase))
        {
            throw new FormatException("expected a login module and one of the words required, requisite, sufficient and optional.");
        }

        while (SkipSpace(text, ref position) && text[position] != ';')
        {
            var name = Word(text, ref position);
            if (name.Length == 0 || !SkipSpace(text, ref position) || text[position++] != '=')
            {
                throw new FormatException($"expected name=\"value\" after {entry.options.Count} options.");
            }

            entry.options[name] = SkipSpace(text, ref position) && text[position] is '"' or '\'' ? Quoted(text, ref position) : Word(text, ref position);
        }

        if (position++ >= text.Length)
        {
            throw new FormatException("expected a semicolon at the end.");
        }

        return !SkipSpace(text, ref position)
            ? entry
            : throw new FormatException("unexpected text after the login module; only one module is allowed.");
    }

    /// <returns>Whether anything is left.</returns>
    private static bool SkipSpace(string text, ref int position)
    {
        while (position < text.Length && char.IsWhiteSpace(text[position]))
        {
            position++;
        }

        return position < text.Length;
    }

    private static string Word(string text, ref int position)
    {
        SkipSpace(text, ref position);
        var start = position;
        while (position < text.Length && !char.IsWhiteSpace(text[position]) && text[position] is not ('=' or ';' or '"' or '\''))
        {
            position++;
        }

        return text[start..position];
    }

    private static string Quoted(string text, ref int position)
    {
        var quote = text[position++];
        var value = new StringBuilder();
        for (; position < text.Length && text[position] != quote; position++)
        {
            position += text[position] == '\\' && position + 1 < text.Length ? 1 : 0;
            value.Append(text[position]);
        }

        return position++ < text.Length ? value.ToString() : throw new FormatException("a quoted value has no closing quote.");
    }
}
