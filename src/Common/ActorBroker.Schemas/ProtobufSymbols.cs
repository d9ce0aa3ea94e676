namespace ActorBroker.Schemas;

/// <summary>The types and extensions of a file and all its imports, by full name. Only the linker changes them.</summary>
internal sealed class ProtobufSymbols
{
    public Dictionary<string, ProtobufType> Types { get; } = [];

    public Dictionary<string, ProtobufExtension> Extensions { get; } = [];

    public Dictionary<(string Extendee, int Number), ProtobufExtension> ExtensionsByNumber { get; } = [];

    /// <summary>The main file, its imports, and the files that those import publicly.</summary>
    public HashSet<ProtoFile> VisibleFiles { get; } = [];

    public ProtobufType? FindType(string name, string scope, WorkBudget budget) =>
        Search(Types, name, scope, budget).MinBy(type => !VisibleFiles.Contains(type.File));

    public ProtobufExtension? FindExtension(string name, string scope, WorkBudget budget) =>
        Search(Extensions, name, scope, budget).FirstOrDefault();

    /// <summary>Returns the full name of a type, or the given name if the type is not defined.</summary>
    public string Qualify(string name, string scope, WorkBudget budget) => FindType(name, scope, budget)?.FullName ?? name;

    /// <summary>Searches from the innermost scope outwards.</summary>
    private static IEnumerable<T> Search<T>(Dictionary<string, T> symbols, string name, string scope, WorkBudget budget)
    {
        for (var end = name.StartsWith('.') ? 0 : scope.Length; end >= 0; end = scope.AsSpan(0, end).LastIndexOf('.'))
        {
            budget.Check();
            if (symbols.TryGetValue(name.StartsWith('.') ? name : $"{scope.AsSpan(0, end)}.{name}", out var symbol))
            {
                yield return symbol;
            }
        }
    }
}

internal sealed record ProtobufExtension(string FullName, string Extendee, ProtobufField Field);
