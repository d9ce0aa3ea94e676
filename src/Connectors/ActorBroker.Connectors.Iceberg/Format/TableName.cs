namespace ActorBroker.Connectors.Iceberg.Format;

/// <summary>A table's namespace and name, separated by dots.</summary>
internal readonly record struct TableName(string Text)
{
    public string[] Namespace => Text.Split('.')[..^1];

    public string Name => Text[(Text.LastIndexOf('.') + 1)..];

    /// <summary>Gets whether the name has a namespace, and is safe in a URL and a path.</summary>
    public bool IsValid => Text.Length <= 512 && Namespace.Length > 0 && !Text.Split('.').Any(string.IsNullOrWhiteSpace)
        && !Text.Any(static letter => letter is '/' or '\\' || char.IsControl(letter));

    public override string ToString() => Text;
}
