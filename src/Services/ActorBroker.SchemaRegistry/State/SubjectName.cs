namespace ActorBroker.SchemaRegistry.State;

/// <summary>A subject in a context, such as <c>:.a:orders</c>. An empty name stands for the context itself.</summary>
/// <param name="IsQualified">Whether the context was given explicitly.</param>
internal readonly record struct SubjectName(string Context, string Name, bool IsQualified = true)
{
    public const string DefaultContext = ".";
    public const string GlobalContext = ".__GLOBAL";
    public const string AnyContext = "*";

    /// <summary>Gets the stored form, which omits the default context.</summary>
    public string Full => Context == DefaultContext ? Name : $":{Context}:{Name}";

    /// <param name="context">The context of an unqualified name.</param>
    public static SubjectName Parse(string text, string? context = null)
    {
        if (text is not ([':', '.', ..] or [':', '*', ':', ..]))
        {
            return new(context ?? DefaultContext, text, context is not null);
        }

        // The stored form omits the default context, so ":.::.a:orders" is ":.a:orders" and must get its ACLs and mode.
        var rest = text.AsSpan();
        while (rest.StartsWith(":.::."))
        {
            rest = rest[3..];
        }

        rest = rest[1..];
        var end = rest.IndexOf(':');
        return end < 0 ? new(rest.ToString(), "") : new(rest[..end].ToString(), rest[(end + 1)..].ToString());
    }

    /// <summary>Returns whether a setting of this subject or context applies to the other subject.</summary>
    public bool Covers(SubjectName other) =>
        (Context == GlobalContext && Name == "") || (Context == other.Context && (Name == "" || Name == other.Name));

    public bool IsPrefixOf(SubjectName other) =>
        (Context == AnyContext || Context == other.Context) && other.Name.StartsWith(Name, StringComparison.Ordinal);

    public override string ToString() => Full;
}
