using static ActorBroker.Schemas.SchemaJson;
using static ActorBroker.Schemas.ViolationTree;

namespace ActorBroker.Schemas;

/// <summary>The compatibility rules for the keywords of objects.</summary>
internal sealed class JsonObjectRules(JsonCompatibility comparer, JsonTypeKeywords reader, JsonTypeKeywords writer, ViolationTree found)
{
    private const string UseLenient = "set the subject's compatibilityPolicy to LENIENT";

    private readonly WorkBudget budget = comparer.Budget;
    private readonly JsonTypeKeywords[] readerBranches = BranchesOf(reader, comparer.Budget);
    private readonly JsonTypeKeywords[] writerBranches = BranchesOf(writer, comparer.Budget);

    public void Check()
    {
        foreach (var (name, read) in reader.Properties)
        {
            if (!writer.Properties.TryGetValue(name, out var written))
            {
                CheckAdded(name, read);
            }
            else if (comparer.Compare(read, written) is { IsEmpty: false } violations)
            {
                found.Add(PathOf(name), violations);
            }
        }

        foreach (var (name, written) in budget.Each(writerBranches.Prepend(writer).SelectMany(static scope => scope.Properties)))
        {
            if (!reader.Properties.ContainsKey(name) && !written.AllowsNothing)
            {
                CheckRemoved(name, written);
            }
        }

        CheckRequired();
        CheckPatterns();
        CheckDependencies();
        CheckUndeclared("/" + reader.RestKeyword, reader.Rest, writer.Rest);
        comparer.CompareOptional("propertyNames", reader.PropertyNames, writer.PropertyNames, found);
    }

    private static JsonTypeKeywords[] BranchesOf(JsonTypeKeywords keywords, WorkBudget budget) =>
        keywords.EvaluatedBy is null ? [] : [.. keywords.Evaluated(JsonShapeKind.Object, budget)];

    private static string PathOf(string name) => "/properties" + Segment(name);

    /// <summary>Returns the schemas that apply to a property by its name or by a pattern.</summary>
    private JsonShape[] Matching(string name, params JsonTypeKeywords[] scopes) =>
    [
        .. budget.Each(scopes).SelectMany(scope => scope.PatternProperties.Values
            .Where(pattern => pattern.Names.IsMatch(name, budget))
            .Select(static pattern => pattern.Shape)
            .Prepend(scope.Properties.GetValueOrDefault(name)))
            .OfType<JsonShape>(),
    ];

    private void CheckAdded(string name, JsonShape read)
    {
        var (path, shown) = (PathOf(name), Excerpt(name));
        var sources = Matching(name, [writer, .. writerBranches]) is [_, ..] matching ? matching : [writer.Rest];
        var isOpen = sources.All(static source => source.AllowsAnything);
        var isRequired = reader.Required.Contains(name) && !writer.Required.Contains(name);
        if (!isOpen && !sources.Any(source => comparer.CanRead(read, source)))
        {
            found.Add(path, comparer.Compare(read, sources[0]));
            found.Add("PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", path,
                $"Only the reader schema declares '{shown}', and it rejects values that the writer schema allows under that name.",
                $"Let '{shown}' accept all that the writer schema's patternProperties or additionalProperties allow.");
        }

        if (isRequired && !read.HasDefault)
        {
            found.Add($"REQUIRED_PROPERTY_ADDED_TO_{(isOpen ? "OPEN" : "UNOPEN")}_CONTENT_MODEL", path,
                $"The reader schema requires '{shown}' without a default, but the writer schema does not declare it.",
                $"Make '{shown}' optional or give it a default in the reader schema"
                + (isOpen && !comparer.IsLenient ? $", and {UseLenient}." : "."));
        }
        else if (isOpen && !comparer.IsLenient && !comparer.CanRead(read, JsonShape.Any))
        {
            found.Add($"{(isRequired ? "REQUIRED_PROPERTY_WITH_DEFAULT" : "OPTIONAL_PROPERTY")}_ADDED_TO_OPEN_CONTENT_MODEL", path,
                $"Only the reader schema declares '{shown}'. The writer schema is open, so its data may have any value under that name.",
                $"Either {UseLenient}, or use \"additionalProperties\": false in the writer schema.");
        }
    }

    private void CheckRemoved(string name, JsonShape written)
    {
        var (path, shown) = (PathOf(name), Excerpt(name));
        var targets = Matching(name, reader);
        if (targets is [] && Matching(name, readerBranches) is [])
        {
            targets = [reader.Rest];
        }

        if (Array.Find(targets, target => !comparer.CanRead(target, written)) is not { } rejecting)
        {
            return;
        }

        var isRequired = writerBranches.Prepend(writer).Any(scope => scope.Required.Contains(name));
        if (!rejecting.AllowsNothing)
        {
            found.Add(path, comparer.Compare(rejecting, written));
            found.Add("PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", path,
                $"Only the writer schema declares '{shown}', and the reader schema rejects some of its values.",
                $"Declare '{shown}' in both schemas, or loosen the reader schema's patternProperties or additionalProperties.");
        }
        else if (isRequired || !comparer.IsLenient)
        {
            found.Add($"{(isRequired ? "REQUIRED" : "OPTIONAL")}_PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL", path,
                $"Only the writer schema declares '{shown}', and the reader schema allows no other properties.",
                $"Declare '{shown}' in both schemas, or {(isRequired ? "allow additional properties in the reader schema" : UseLenient)}.");
        }
    }

    /// <summary>As in Confluent's registry, a required name that neither schema declares is ignored.</summary>
    private void CheckRequired()
    {
        foreach (var name in budget.Each(reader.Required))
        {
            if (!writer.Required.Contains(name) && writer.Properties.ContainsKey(name)
                && reader.Properties.GetValueOrDefault(name) is not { HasDefault: true })
            {
                found.Add("REQUIRED_ATTRIBUTE_ADDED", "/required" + Segment(name),
                    $"The reader schema requires '{Excerpt(name)}', but it is optional in the writer schema.",
                    $"Make '{Excerpt(name)}' optional or give it a default in the reader schema, or require it in the writer schema.");
            }
        }
    }

    private void CheckPatterns()
    {
        foreach (var (pattern, (names, read)) in reader.PatternProperties)
        {
            var isKept = writer.PatternProperties.TryGetValue(pattern, out var written);
            CheckUndeclared("/patternProperties" + Segment(pattern), read, isKept ? written.Shape : writer.Rest);
            foreach (var name in isKept ? [] : writer.Properties.Keys.Where(reader.Properties.ContainsKey))
            {
                if (names.IsMatch(name, budget))
                {
                    found.Add(PathOf(name), comparer.Compare(read, writer.Properties[name]));
                }
            }
        }

        foreach (var (pattern, written) in budget.Each(writerBranches.Prepend(writer).SelectMany(static scope => scope.PatternProperties)))
        {
            if (!readerBranches.Prepend(reader).Any(scope => scope.PatternProperties.ContainsKey(pattern)))
            {
                CheckUndeclared("/patternProperties" + Segment(pattern), reader.Rest, written.Shape);
            }
        }
    }

    private void CheckUndeclared(string path, JsonShape read, JsonShape written)
    {
        var violations = comparer.Compare(read, written);
        if (!read.AllowsNothing && !written.AllowsAnything)
        {
            found.Add(path, violations);
        }
        else if (!violations.IsEmpty && !comparer.IsLenient)
        {
            found.Add(read.AllowsNothing ? "ADDITIONAL_PROPERTIES_REMOVED" : "ADDITIONAL_PROPERTIES_NARROWED", path,
                $"The reader schema {(read.AllowsNothing ? "forbids" : "restricts")} undeclared properties that the writer schema allows.",
                $"Allow the same undeclared properties in both schemas, or {UseLenient}.");
        }
    }

    private void CheckDependencies()
    {
        const string Remedy = "Remove the dependency from the reader schema, or keep it in the writer schema.";
        foreach (var (name, read) in budget.Each(reader.DependentRequired))
        {
            var written = writer.DependentRequired.GetValueOrDefault(name);
            if (read.Except(written ?? []).ToArray() is [_, ..] extra)
            {
                var change = written is null ? "ADDED" : written.Except(read).Any() ? "CHANGED" : "EXTENDED";
                found.Add($"DEPENDENCY_ARRAY_{change}", "/dependencies" + Segment(name),
                    $"Only the reader schema requires {Excerpt(extra)} when '{Excerpt(name)}' is present.", Remedy);
            }
        }

        foreach (var (name, read) in budget.Each(reader.DependentSchemas))
        {
            if (writer.DependentSchemas.TryGetValue(name, out var written))
            {
                found.Add("/dependencies" + Segment(name), comparer.Compare(read, written));
            }
            else if (!read.AllowsAnything)
            {
                found.Add("DEPENDENCY_SCHEMA_ADDED", "/dependencies" + Segment(name),
                    $"Only the reader schema adds constraints when '{Excerpt(name)}' is present.", Remedy);
            }
        }
    }
}
