namespace ActorBroker.Schemas;

/// <summary>Applies Avro's schema resolution rules, with the violation types and paths of Java's checker.</summary>
internal sealed class AvroCompatibility(WorkBudget budget) : SchemaPairComparer<AvroType>(budget)
{
    /// <summary>The branches of each reader union by name and alias. Unnamed branches have the empty key.</summary>
    private readonly Dictionary<AvroType, ILookup<string, AvroType>> unions = [];

    protected override void FindViolations(AvroType reader, AvroType writer, ViolationTree found)
    {
        if (writer.Kind == AvroKind.Union)
        {
            foreach (var (index, branch) in writer.Children.Index())
            {
                found.Add($"/{index}", Compare(reader, branch));
            }
        }
        else if (reader.Kind == AvroKind.Union)
        {
            FindBranch(reader, writer, found);
        }
        else if (reader.Kind != writer.Kind && !IsPromotion(reader.Kind, writer.Kind))
        {
            found.Add("TYPE_MISMATCH", "", $"The reader schema's {reader} cannot read the writer schema's {writer}.",
                "Keep the type, use a union of both types in the reader schema, or add a new field with a default instead.");
        }
        else if (reader.IsNamed)
        {
            CompareDefinitions(reader, writer, found);
        }
        else if (reader.Kind is AvroKind.Array or AvroKind.Map)
        {
            found.Add("/" + reader.ElementKeyword, Compare(reader.Element, writer.Element));
        }
    }

    private static bool IsPromotion(AvroKind reader, AvroKind writer) => (writer, reader)
        is (AvroKind.Int, AvroKind.Long or AvroKind.Float or AvroKind.Double)
        or (AvroKind.Long, AvroKind.Float or AvroKind.Double)
        or (AvroKind.Float, AvroKind.Double)
        or (AvroKind.String, AvroKind.Bytes)
        or (AvroKind.Bytes, AvroKind.String);

    private void FindBranch(AvroType union, AvroType writer, ViolationTree found)
    {
        if (!unions.TryGetValue(union, out var branches))
        {
            unions[union] = branches = Budget.Each(union.Children)
                .SelectMany(static branch => branch.Aliases.Append(branch.IsNamed ? branch.Name : "").Select(key => (branch, key)))
                .ToLookup(static entry => entry.key, static entry => entry.branch);
        }

        var candidates = (writer.IsNamed ? branches[writer.Name].Concat(branches[writer.FullName]) : branches[""])
            .Where(branch => branch.Kind == writer.Kind || IsPromotion(branch.Kind, writer.Kind))
            .OrderBy(branch => branch.FullName != writer.FullName);
        if (!candidates.Any(branch => CanRead(branch, writer)))
        {
            found.Add("MISSING_UNION_BRANCH", "", $"No branch of the reader schema's union can read the writer schema's {writer}.",
                $"Include {writer} in the reader schema's union, or leave it out of the writer schema.",
                candidates.FirstOrDefault() is { } closest ? Compare(closest, writer) : null);
        }
    }

    private void CompareDefinitions(AvroType reader, AvroType writer, ViolationTree found)
    {
        if (reader.Name != writer.Name && !reader.Aliases.Contains(writer.FullName))
        {
            found.Add("NAME_MISMATCH", "/name", $"The reader schema's {reader} is named {writer.FullName} in the writer schema.",
                $"Keep the name, or add the alias {writer.FullName} in the reader schema.");
        }

        if (reader.Size != writer.Size)
        {
            found.Add("FIXED_SIZE_MISMATCH", "/size",
                $"The size of {reader} is {reader.Size} in the reader schema and {writer.Size} in the writer schema.",
                "Keep the size, or add a new field with a default instead.");
        }

        var missing = writer.Symbols.Keys.Where(symbol => !reader.Symbols.ContainsKey(symbol));
        if (reader.DefaultSymbol is null && missing.Any())
        {
            found.Add("MISSING_ENUM_SYMBOLS", "/symbols",
                $"The reader schema's {reader} is missing the writer schema's symbols {SchemaJson.Excerpt(missing)}.",
                "Keep the same symbols, or give the enum a default symbol in the reader schema.");
        }

        foreach (var (index, field) in reader.Fields.Values.Index())
        {
            CompareField(field, index, writer, found);
        }
    }

    private void CompareField(AvroField field, int index, AvroType writer, ViolationTree found)
    {
        Budget.Check();
        var isWritten = false;
        foreach (var name in field.Aliases is [] ? [field.Name] : field.Aliases.Union([field.Name]))
        {
            if (writer.Fields.TryGetValue(name, out var written))
            {
                isWritten = true;
                if (Compare(field.Type, written.Type) is { IsEmpty: false } violations)
                {
                    found.AddField($"/fields/{index}/type", field.Name, violations);
                }
            }
        }

        if (!isWritten && field.Default is null)
        {
            // An enum's default does not replace the field's. Java reports that case as a type mismatch.
            var (type, suffix) = field.Type.DefaultSymbol is null ? ("READER_FIELD_MISSING_DEFAULT_VALUE", "") : ("TYPE_MISMATCH", "/type");
            found.Add(type, $"/fields/{index}{suffix}",
                $"The field '{field.Name}' has no default in the reader schema and is missing from the writer schema.",
                $"Give '{field.Name}' a default in the reader schema (or an alias, if it was renamed), or keep it in both schemas.");
        }
    }
}
