using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>Encryption of stored passwords and keys, and of backups (docs/operations/encryption.md).</summary>
internal sealed record EncryptionOptions
{
    /// <summary>
    /// A file with one key on each line, as "openssl rand -base64 32" prints it. The first key encrypts once it is the first on every
    /// broker, and the others only decrypt. The file is read at startup. Without keys, secrets are stored in the clear.
    /// </summary>
    [NodeSetting("keys-file", IsPath = true)]
    public string? KeysFile { get; init; }

    [NodeSettingPart(
        "keys", "The same keys, separated by commas, instead of a file. Use the environment variable ACTORBROKER__ENCRYPTION__KEYS.",
        IsSecret = true)]
    public KeyRing Keys { get; init; } = KeyRing.Empty;
}
