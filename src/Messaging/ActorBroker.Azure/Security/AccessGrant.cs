namespace ActorBroker.Azure.Security;

/// <summary>What a valid token or key permits.</summary>
/// <param name="IsValid">Returns false once the token has expired, or its key was replaced.</param>
/// <param name="Covers">Returns whether a path belongs to the key's entity or namespace.</param>
internal sealed record AccessGrant(AdmittedUser User, Func<bool> IsValid, Func<string, bool> Covers);
