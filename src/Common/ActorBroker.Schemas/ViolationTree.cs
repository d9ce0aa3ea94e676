namespace ActorBroker.Schemas;

/// <summary>The violations of one pair of subschemas. Paths are relative, so every use of the pair can share the tree.</summary>
internal sealed class ViolationTree
{
    private const int MaxPathLength = 1_000;

    private List<Entry>? entries;

    public bool IsEmpty => entries is null;

    /// <summary>Returns the JSON Pointer segment for a name.</summary>
    public static string Segment(string name) =>
        "/" + SchemaJson.Excerpt(name).Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);

    /// <param name="cause">
    /// The violations of the closest candidate, relative to this tree. The first extends the description and replaces the remedy.
    /// </param>
    public void Add(string type, string path, string description, string remedy, ViolationTree? cause = null) =>
        Add(new Entry(path, new SchemaViolation(type, path, description, remedy), cause is { IsEmpty: false } ? cause : null));

    public void Add(string path, ViolationTree nested)
    {
        if (!nested.IsEmpty)
        {
            Add(new Entry(path, null, nested));
        }
    }

    /// <summary>Adds the violations of a field whose path has only its position, so that descriptions can name the field.</summary>
    public void AddField(string path, string name, ViolationTree nested) => Add(new Entry(path, null, nested, name));

    public ViolationTree Under(string path)
    {
        var parent = new ViolationTree();
        parent.Add(path, this);
        return parent;
    }

    /// <param name="root">The prefix of every path.</param>
    public List<SchemaViolation> Flatten(string root, WorkBudget budget)
    {
        var violations = new List<SchemaViolation>();
        Visit(this, "", null);
        return violations;

        string Absolute(string path) => root + (path.Length == 0 ? "/" : path);

        void Visit(ViolationTree tree, string path, string? field)
        {
            budget.Check();
            foreach (var entry in (tree.entries ?? []).TakeWhile(_ => violations.Count < SchemaViolation.MaxReported))
            {
                if (entry.Violation is not { } violation)
                {
                    Visit(entry.Nested!, Join(path, entry.Path), entry.Field ?? field);
                    continue;
                }

                if (entry.Nested?.RootCause(path) is { } cause)
                {
                    var description = $"{violation.Description} At {Absolute(cause.Path)}: {cause.Description}";
                    violation = violation with { Description = description, Remedy = cause.Remedy };
                }

                violations.Add(Locate(violation, Absolute(Join(path, entry.Path)), field));
            }
        }
    }

    private static string Join(string path, string suffix) =>
        path.Length > MaxPathLength ? path : SchemaJson.Excerpt(path + suffix, MaxPathLength);

    private static SchemaViolation Locate(SchemaViolation violation, string path, string? field) =>
        violation with { Path = path, Description = field is null ? violation.Description : $"Field '{field}': {violation.Description}" };

    private SchemaViolation RootCause(string path)
    {
        var (entry, field) = (entries![0], (string?)null);
        for (; entry.Nested is { } nested; entry = nested.entries![0])
        {
            path = entry.Violation is null ? Join(path, entry.Path) : path;
            field = entry.Field ?? field;
        }

        return Locate(entry.Violation!, Join(path, entry.Path), field);
    }

    private void Add(Entry entry)
    {
        if ((entries ??= []).Count < SchemaViolation.MaxReported)
        {
            entries.Add(entry);
        }
    }

    private readonly record struct Entry(string Path, SchemaViolation? Violation, ViolationTree? Nested, string? Field = null);
}
