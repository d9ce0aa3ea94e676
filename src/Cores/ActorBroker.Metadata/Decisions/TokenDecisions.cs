namespace ActorBroker.Metadata.Decisions;

/// <summary>Delegation tokens. What time it is, the commands say: tokens end by the clocks of people.</summary>
internal static class TokenDecisions
{
    public static VerdictReply Decide(Draft draft, CreateToken command)
    {
        // A question that is asked again, since its answer was lost, names the same token.
        if (!draft.Image.Tokens.ContainsKey(command.Token.Id))
        {
            draft.Add(new DelegationTokenSet(command.Token));
        }

        return new VerdictReply(Verdict.Ok);
    }

    public static TokenExpiryReply Decide(Draft draft, RenewToken command) => Find(draft.Image, command.Id, command.Principal, command.NowMs, out var token) is { } problem
        ? new TokenExpiryReply(problem, 0)
        : EndIn(draft, token!, command.NowMs, command.PeriodMs);

    public static TokenExpiryReply Decide(Draft draft, ExpireToken command)
    {
        if (Find(draft.Image, command.Id, command.Principal, command.NowMs, out var token) is { } problem)
        {
            return new TokenExpiryReply(problem, 0);
        }

        if (command.PeriodMs >= 0)
        {
            return EndIn(draft, token!, command.NowMs, command.PeriodMs);
        }

        draft.Add(new DelegationTokenRemoved(command.Id));
        return new TokenExpiryReply(Verdict.Ok, command.PeriodMs);
    }

    public static VerdictReply Decide(Draft draft, SweepTokens command)
    {
        draft.AddRange(draft.Image.Tokens.Values.Where(token => token.HasExpired(command.NowMs)).Select(static token => new DelegationTokenRemoved(token.Id)).ToList());
        return new VerdictReply(Verdict.Ok);
    }

    private static TokenExpiryReply EndIn(Draft draft, DelegationToken token, long nowMs, long periodMs)
    {
        var changed = token with { ExpiresMs = nowMs + Math.Min(periodMs, token.MaxMs - nowMs) };
        draft.Add(new DelegationTokenSet(changed));
        return new TokenExpiryReply(Verdict.Ok, changed.ExpiresMs);
    }

    /// <summary>Null when the token is there, lives, and may be changed by who asks.</summary>
    private static Verdict? Find(ClusterImage image, string id, string principal, long nowMs, out DelegationToken? token) =>
        !image.Tokens.TryGetValue(id, out token) ? new(MetadataError.TokenNotFound, "There is no such delegation token.")
        : token.HasExpired(nowMs) ? new(MetadataError.TokenExpired, "The delegation token has expired.")
        : !token.IsFor(principal) ? new(MetadataError.TokenOwnerMismatch, $"{principal} is neither the owner nor a renewer of the delegation token.")
        : null;
}
