using System.Text;
using ActorBroker.Model.Options;

namespace ActorBroker.Settings.Generator;

/// <summary>Emits the <c>actorbroker</c> block of reference.conf.</summary>
internal sealed class ReferenceEmitter(DeclaredSection root)
{
    private const int Columns = 120;
    private const string Start = "\nactorbroker {\n";

    private readonly StringBuilder text = new();
    private readonly Dictionary<string, DeclaredSection> sections =
        root.Descendants().OfType<DeclaredSection>().ToDictionary(static section => section.Path);

    /// <param name="current">The committed file, which supplies the text before and after the block.</param>
    public static string Emit(DeclaredSection root, string current)
    {
        current = current.ReplaceLineEndings("\n");
        var start = current.IndexOf(Start, StringComparison.Ordinal);
        var end = start < 0 ? -1 : current.IndexOf("\n}\n", start, StringComparison.Ordinal);
        if (end < 0)
        {
            throw new InvalidDataException("hocon/reference.conf has no actorbroker block.");
        }

        var emitter = new ReferenceEmitter(root);
        emitter.AppendBlock("", root.Descendants().OfType<DeclaredSetting>(), "  ");
        return current[..(start + Start.Length)] + emitter.text + current[(end + 1)..];
    }

    private void AppendBlock(string prefix, IEnumerable<DeclaredSetting> settings, string indent)
    {
        // The dots in a topic setting's name do not start sections.
        var groups = settings.GroupBy(setting => setting.Kind == SettingKind.Topic && sections.GetValueOrDefault(prefix.TrimEnd('.')) is
            { Record: null } ? setting.Path[prefix.Length..] : setting.Path[prefix.Length..].Split('.')[0]);
        foreach (var (index, group) in groups.Index())
        {
            text.Append(index == 0 ? "" : "\n");
            if (group.First() is var setting && setting.Path == prefix + group.Key)
            {
                AppendComment(setting.Description, indent);
                AppendComment(NoteOf(setting), indent);
                text.Append($"{indent}{group.Key} = {setting.Default}\n");
                continue;
            }

            AppendComment(sections.GetValueOrDefault(prefix + group.Key)?.Description, indent);
            text.Append($"{indent}{group.Key} {{\n");
            AppendBlock($"{prefix}{group.Key}.", group, indent + "  ");
            text.Append($"{indent}}}\n");
        }
    }

    private static string? NoteOf(DeclaredSetting setting) =>
        (string.Join(", ", setting.Kafka.Select(static kafka => kafka.Name)), setting.Attribute.Note) switch
        {
            ("", null) => null,
            (var names, null) => $"[Kafka: {names}]",
            var (names, note) => note.Contains(names, StringComparison.Ordinal) ? $"[{note}]" : $"[Kafka: {names}; {note}]",
        };

    private void AppendComment(string? comment, string indent)
    {
        if (comment is null)
        {
            return;
        }

        var line = $"{indent}#";
        foreach (var word in comment.Split(' '))
        {
            if (line.Length + 1 + word.Length > Columns)
            {
                text.Append(line).Append('\n');
                line = $"{indent}#";
            }

            line += " " + word;
        }

        text.Append(line).Append('\n');
    }
}
