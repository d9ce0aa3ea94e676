using ActorBroker.Model.Security;

namespace ActorBroker.Queues.Topology;

/// <summary>An authorization rule of a Service Bus queue or topic.</summary>
/// <param name="Key">The key as it is stored. Its values may be encrypted.</param>
/// <param name="Owner">The user that last changed the key. The key acts as this user.</param>
internal sealed record BusKey(SharedAccessKey Key, StoredUser Owner, long CreatedMs, long UpdatedMs)
{
    /// <summary>Azure's limit for an entity.</summary>
    public const int MaxCount = 12;

    /// <summary>The length of 256 bits in Base64.</summary>
    public const int ValueLength = 44;

    /// <summary>Returns the rule with each stored value replaced by a function of that value and its place.</summary>
    public BusKey MapSecrets(Func<string, string, string> map)
    {
        var purpose = $"the entity key {Key.Name}";
        var secondary = Key.Secondary is { Value: var value } ? new Secret(map(value, purpose)) : null;
        return this with { Key = Key with { Primary = new(map(Key.Primary.Value, purpose)), Secondary = secondary } };
    }

    /// <summary>Returns the rule with its real values; null if they cannot be decrypted.</summary>
    public BusKey? TryDecrypt(KeyRing keys)
    {
        try
        {
            return MapSecrets(keys.Decrypt);
        }
        catch (EncryptionException)
        {
            return null;
        }
    }
}
