using System.Collections.Immutable;
using ActorBroker.Model.Security;

namespace ActorBroker.Metadata;

/// <param name="Credential">Null: the user is to have no password for the mechanism any more.</param>
public sealed record ScramChange(string User, ScramMechanism Mechanism, ScramCredential? Credential);

/// <summary>Set and remove passwords, those of each user for themselves. Answered with <see cref="AlterScramReply"/>.</summary>
public sealed record AlterScram(ImmutableArray<ScramChange> Changes) : ControllerCommand;

/// <summary>Give a new cluster its first users; one that has had a broker keeps what it has. Answered with <see cref="VerdictReply"/>.</summary>
public sealed record CreateFirstUsers(ImmutableArray<ScramChange> Users) : ControllerCommand;

/// <summary>Answered with <see cref="VerdictReply"/>.</summary>
public sealed record CreateToken(DelegationToken Token) : ControllerCommand;

/// <summary>Let a token end later, but not after its last day. Answered with <see cref="TokenExpiryReply"/>.</summary>
/// <param name="Principal">Who asks.</param>
/// <param name="PeriodMs">From now on.</param>
public sealed record RenewToken(string Id, string Principal, long NowMs, long PeriodMs) : ControllerCommand;

/// <summary>Let a token end sooner. Answered with <see cref="TokenExpiryReply"/>.</summary>
/// <param name="PeriodMs">From now on; less than 0: it is removed.</param>
/// <inheritdoc cref="RenewToken"/>
public sealed record ExpireToken(string Id, string Principal, long NowMs, long PeriodMs) : ControllerCommand;

/// <summary>Remove the tokens that have expired; asked regularly. Answered with <see cref="VerdictReply"/>.</summary>
public sealed record SweepTokens(long NowMs) : ControllerCommand;

public sealed record AlterScramReply(ImmutableArray<(string User, Verdict Verdict)> Users) : ControllerReply;

/// <param name="ExpiresMs">When the token ends now; less than 0 when it was removed.</param>
public sealed record TokenExpiryReply(Verdict Verdict, long ExpiresMs) : ControllerReply;
