namespace ActorBroker.Schemas;

/// <summary>The compatibility rules for two shapes of which at least one is an <c>allOf</c>, <c>anyOf</c> or <c>oneOf</c>.</summary>
internal sealed class JsonBranchRules(JsonCompatibility comparer, JsonShape reader, JsonShape writer, ViolationTree found)
{
    /// <summary>The matching: for each paired reader branch, its writer branch.</summary>
    private readonly Dictionary<JsonShape, JsonShape> partners = [];

    public void Check()
    {
        var violations = new ViolationTree();
        if (reader.IsCombined && writer.IsCombined)
        {
            CompareBranches(violations);
        }
        else
        {
            var cause = writer.IsSum && writer.Branches.Length > 1 ? null
                : Closest(reader.IsCombined ? reader.Branches : [reader], writer.IsCombined ? writer.Branches : [writer]);
            JsonCompatibility.AddTypeChanged(reader, writer, violations, cause);
        }

        if (!violations.IsEmpty && !ReaderBranchCoversWriter() && !ReaderCoversWriterBranch())
        {
            found.Add("", violations);
        }
    }

    private bool ReaderBranchCoversWriter() => reader is { IsCombined: true, Branches: [var only] }
        ? comparer.CanRead(only, writer)
        : reader.IsSum && reader.Branches.Any(branch => MayMatchWhole(branch) && comparer.CanRead(branch, writer));

    private bool ReaderCoversWriterBranch() => writer is { IsCombined: true, Branches: [var only] }
        ? comparer.CanRead(reader, only)
        : writer.Kind == JsonShapeKind.AllOf && writer.Branches.Any(branch => MayMatchWhole(branch) && comparer.CanRead(reader, branch));

    /// <summary>Between two explicit combinations, a plain branch pairs with a branch and never with the whole other side.</summary>
    private bool MayMatchWhole(JsonShape branch) =>
        !reader.IsCombined || !writer.IsCombined || writer.IsImplicit || branch.Target.IsCombined;

    private void CompareBranches(ViolationTree violations)
    {
        var (read, written) = (reader.Branches.Length, writer.Branches.Length);
        var keywordsFit = reader.Kind == writer.Kind || reader.Kind == JsonShapeKind.AnyOf
            || (written == 1 && (read == 1 || reader.IsSum)) || (read == 1 && !writer.IsSum);
        if (!keywordsFit)
        {
            violations.Add("COMBINED_TYPE_CHANGED", "", $"The reader schema has {reader}, but the writer schema has {writer}.",
                "Combine the branches in the same way in both schemas, or with anyOf in the reader schema.");
            return;
        }

        if (read > written && !reader.IsSum)
        {
            violations.Add("PRODUCT_TYPE_EXTENDED", "", $"The reader schema requires {reader}, but the writer schema only {writer}.",
                "Remove the extra constraints from the reader schema, or keep them in the writer schema.");
        }
        else if (read < written && writer.IsSum)
        {
            violations.Add("SUM_TYPE_NARROWED", "", $"The writer schema allows {writer}, but the reader schema only {reader}.",
                "Keep every branch in the reader schema, or leave the extra branches out of the writer schema.");
        }

        var surplus = Math.Max(0, written - read);
        var unpaired = PairIdenticalBranches().Where(branch => partners.Count < read && !TryPair(branch, [])).Take(surplus + 1).ToList();
        if (unpaired.Count > surplus)
        {
            var free = reader.Branches.Where(branch => !partners.ContainsKey(branch));
            violations.Add("COMBINED_TYPE_SUBSCHEMAS_CHANGED", "",
                $"The writer schema's {unpaired[0].Target} has no compatible counterpart in the reader schema's {reader}.",
                "Keep each branch, or only loosen it in the reader schema.",
                Closest(free.OrderBy(branch => branch.Fingerprint != unpaired[0].Fingerprint), unpaired));
        }
    }

    /// <summary>Seeds the matching, which keeps it linear when a long list is reordered or extended.</summary>
    /// <returns>The remaining writer branches.</returns>
    private List<JsonShape> PairIdenticalBranches()
    {
        var twins = reader.Branches.ToLookup(static branch => branch.Fingerprint ?? branch.Name);
        return
        [
            .. writer.Branches.Where(branch =>
                !twins[branch.Fingerprint ?? branch.Name].Any(twin => comparer.CanRead(twin, branch) && partners.TryAdd(twin, branch))),
        ];
    }

    /// <summary>Searches for an augmenting path (Kuhn's algorithm), trying unpaired reader branches first.</summary>
    private bool TryPair(JsonShape written, HashSet<JsonShape> visited)
    {
        var partner = Array.Find(reader.Branches, branch => !partners.ContainsKey(branch) && comparer.CanRead(branch, written))
            ?? Array.Find(reader.Branches, branch => partners.TryGetValue(branch, out var rival)
                && comparer.CanRead(branch, written) && visited.Add(branch) && TryPair(rival, visited));
        if (partner is not null)
        {
            partners[partner] = written;
        }

        return partner is not null;
    }

    /// <summary>Returns the violations of the first two branches of the same kind, which most likely show the author's edit.</summary>
    private ViolationTree? Closest(IEnumerable<JsonShape> readers, IEnumerable<JsonShape> writers)
    {
        static JsonShapeKind KindOf(JsonShape shape) =>
            shape.Target.Kind == JsonShapeKind.Integer ? JsonShapeKind.Number : shape.Target.Kind;

        return writers.Join(readers, KindOf, KindOf, (written, read) => comparer.Compare(read, written)
            .Under(reader is { IsCombined: true, IsImplicit: false } ? $"/{reader.Name}/{Array.IndexOf(reader.Branches, read)}" : ""))
            .FirstOrDefault();
    }
}
