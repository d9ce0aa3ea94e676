using ActorBroker.Metadata;

namespace ActorBroker.Controllers;

/// <summary>Finds the part of the journal that may have secrets in the clear or under an earlier key, and needs a snapshot.</summary>
internal sealed class SecretErasure
{
    private long checkedVersion = -1;
    private long end;
    private string? protection;

    /// <summary>Returns the offset below which no record may stay on disk. A restarted node assumes the worst.</summary>
    public long FindEnd(ClusterImage image)
    {
        if (image.Version != checkedVersion && EncryptionLedger.ActiveKeyOf(image) is { } active)
        {
            var outdated = EncryptionLedger.ListSecrets(image).Where(secrets => secrets.KeyId != active);
            var current = $"{active}: {string.Join(", ", outdated)}";
            end = current == protection ? end : image.Version;
            protection = current;
        }

        checkedVersion = image.Version;
        return end;
    }
}
