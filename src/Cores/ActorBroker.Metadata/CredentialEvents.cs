using System.Collections.Immutable;
using ActorBroker.Model.Security;

namespace ActorBroker.Metadata;

/// <summary>A user has a password for a mechanism, or another one than before (KIP-554).</summary>
public sealed record ScramCredentialSet(string User, ScramMechanism Mechanism, ScramCredential Credential) : MetadataEvent;

/// <summary>A user has no password for a mechanism any more.</summary>
public sealed record ScramCredentialRemoved(string User, ScramMechanism Mechanism) : MetadataEvent;

public sealed partial record ClusterImage
{
    /// <summary>What users log in with by SCRAM.</summary>
    public ImmutableDictionary<(string User, ScramMechanism Mechanism), ScramCredential> Credentials { get; init; } =
        ImmutableDictionary<(string User, ScramMechanism Mechanism), ScramCredential>.Empty;
}

/// <summary>Passwords of SCRAM.</summary>
internal static class CredentialEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } =
    [
        MetadataEventKind.Of<ScramCredentialSet>(
            static (image, change) => image with { Credentials = image.Credentials.SetItem((change.User, change.Mechanism), change.Credential) },
            static (before, after) => after.Credentials.Where(user => !user.Value.Equals(before.Credentials.GetValueOrDefault(user.Key)))
                .Select(static user => new ScramCredentialSet(user.Key.User, user.Key.Mechanism, user.Value))),
        MetadataEventKind.Of<ScramCredentialRemoved>(
            static (image, change) => image with { Credentials = image.Credentials.Remove((change.User, change.Mechanism)) },
            static (before, after) => before.Credentials.Keys.Where(user => !after.Credentials.ContainsKey(user)).Select(static user => new ScramCredentialRemoved(user.User, user.Mechanism))),
    ];
}
