namespace ActorBroker.Configuration;

/// <summary>A restriction in another product's file or variable that a node cannot enforce.</summary>
/// <param name="Label">The place and the name of the key.</param>
/// <param name="Reason">Why it is not enforced, as a clause.</param>
/// <param name="Advice">What to do, without the last period.</param>
internal sealed record UnsupportedSecurity(string Label, string Reason, string Advice)
{
    /// <summary>Gets whether an earlier release started with the key, so that a node with data may depend on that.</summary>
    public bool WasAccepted { get; init; }

    /// <summary>Creates the finding for a key that has no counterpart, and must be removed.</summary>
    public static UnsupportedSecurity Of(string label, string alternative) =>
        new(label, "this cannot be applied", $"Remove it. {alternative}");
}

/// <summary>Decides for all imported files what an unsupported security key does: it stops a new node.</summary>
/// <remarks>A node with data stops too, unless it may have run with the key. Then its log and <c>doctor</c> warn about it.</remarks>
internal sealed class SecurityGuard(List<string> problems)
{
    private readonly List<UnsupportedSecurity> accepted = [];

    public void Report(UnsupportedSecurity key)
    {
        if (key.WasAccepted)
        {
            accepted.Add(key);
        }
        else
        {
            Reject(key);
        }
    }

    /// <summary>Decides on the keys that depend on the node's data, and returns the warnings.</summary>
    public List<(string What, string Advice)> Finish(Func<bool> isNewNode)
    {
        if (accepted is [] || isNewNode())
        {
            accepted.ForEach(Reject);
            return [];
        }

        return accepted.ConvertAll(static key => ($"{key.Label}: {key.Reason}, so this security setting is NOT enforced", key.Advice));
    }

    private void Reject(UnsupportedSecurity key) => problems.Add($"{key.Label}: {key.Reason}, and that is unsafe to ignore. {key.Advice}.");
}
