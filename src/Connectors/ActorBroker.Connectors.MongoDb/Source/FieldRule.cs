using System.IO.Enumeration;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>An entry of <c>field.exclude.list</c> or <c>field.renames</c>.</summary>
/// <param name="Path">The names that lead to the field. Until the rule is bound, they start with the database and the collection.</param>
/// <param name="NewName">Null to remove the field.</param>
internal sealed record FieldRule(string[] Path, string? NewName)
{
    public static FieldRule[] Parse(IEnumerable<string> excluded, IEnumerable<string> renamed) =>
    [
        .. excluded.Select(static entry => new FieldRule(ParsePath("field.exclude.list", entry), null)),
        .. renamed.Select(static entry =>
            entry.Split(':', StringSplitOptions.TrimEntries) is [var path, { Length: > 0 } name] && !name.Contains('\0')
            ? new FieldRule(ParsePath("field.renames", path), name)
            : throw new PluginSettingsException("field.renames", "Expected entries such as shop.customers.address.zip:postcode.")),
    ];

    /// <summary>Returns the rule for the documents of a collection, or null if it does not apply to them.</summary>
    public FieldRule? Bind(MongoName name)
    {
        // A collection's name can contain dots, and so span several parts of the entry.
        var parts = name.Collection.Count('.') + 1;
        var skipped = !Matches(Path[0], name.Database) ? 0
            : Matches(Path[1], name.Collection) ? 2
            : Path.Length > parts + 1 && Matches(string.Join('.', Path[1..(parts + 1)]), name.Collection) ? parts + 1
            : 0;
        return skipped == 0 ? null : this with { Path = Path[skipped..] };
    }

    /// <summary>Returns the rule for a copy of an unknown collection, once for each part at which that name can end.</summary>
    public IEnumerable<FieldRule?> BindToAnyCollection() =>
        Enumerable.Range(2, Path.Length - 2).Select(at => this with { Path = Path[at..] });

    /// <param name="hasPaths">Whether the names are paths, as in <c>updatedFields</c>.</param>
    public RawDocument Apply(RawDocument document, bool hasPaths = false) => document.Exists ? Apply(document, 0, hasPaths) : document;

    /// <summary>Returns the new form of a path, such as <c>cards.0.number</c>, or null if the field is excluded.</summary>
    public string? Apply(string path)
    {
        var names = path.Split('.');
        var (matched, last) = Follow(names, 0);
        if (matched < Path.Length)
        {
            return path;
        }

        names[last] = NewName!;
        return NewName is null ? null : string.Join('.', names);
    }

    // Debezium reads the database and the collection as patterns, so that an entry can have orders_\d+ or (a|b).
    private static bool Matches(string pattern, string name)
    {
        try
        {
            return FileSystemName.MatchesSimpleExpression(pattern, name)
                || (pattern.AsSpan().ContainsAny(@"\[(|+?{") && new JavaRegex("(?i)" + pattern.Replace("*", ".*")).IsMatch(name));
        }
        catch (ArgumentException)
        {
            // The entry is the plain name of another collection.
            return false;
        }
    }

    private static string[] ParsePath(string setting, string entry) => entry.Split('.') is { Length: > 2 } path && !path.Contains("")
        ? path
        : throw new PluginSettingsException(setting, "Expected fields such as shop.customers.address.zip, or *.*.password.");

    private RawDocument Apply(RawDocument document, int level, bool hasPaths)
    {
        List<RawElement> kept = [];
        List<RawElement> renamed = [];
        foreach (var field in document)
        {
            var name = field.NameText;
            var matched = hasPaths ? Follow(name.Split('.'), level).Matched : name == Path[level] ? level + 1 : -1;
            if (matched < Path.Length)
            {
                kept.Add(matched > level ? Descend(field, matched) : field);
            }
            else if (NewName is not null)
            {
                renamed.Add(field with { Name = Encoding.UTF8.GetBytes(hasPaths ? Apply(name)! : NewName) });
            }
        }

        return renamed.Exists(field => kept.Exists(other => other.Name.Span.SequenceEqual(field.Name.Span)))
            ? throw new ConnectDataException(
                $"Failed to rename {string.Join('.', Path)}: the document already has a field named {NewName}. Change field.renames.")
            : RawDocument.Of([.. kept, .. renamed]);
    }

    private RawElement Descend(RawElement field, int level) => field.Type switch
    {
        BsonType.Document => field with { Value = Apply(field.Children, level, hasPaths: false).Bytes },
        BsonType.Array => field with { Value = RawDocument.Of(field.Children.ToList().Select(item => Descend(item, level))).Bytes },
        _ => field,
    };

    /// <summary>
    /// Returns how much of the rule's path the names cover (-1 if they leave it), and the last of them that was compared.
    /// </summary>
    private (int Matched, int Last) Follow(string[] names, int level)
    {
        for (var i = 0; i < names.Length; i++)
        {
            if (names[i] == Path[level])
            {
                if (++level == Path.Length)
                {
                    return (level, i);
                }
            }
            else if (i == 0 || names[i].Length == 0 || !names[i].All(char.IsAsciiDigit))
            {
                return (-1, i);
            }
        }

        return (level, names.Length - 1);
    }
}
