namespace ActorBroker.Controllers;

/// <summary>A file of the metadata journal that is missing or does not hold what was written to it.</summary>
internal sealed record JournalDamage(string Path, string Reason)
{
    public override string ToString() => $"{Path} is damaged: {Reason}";
}

/// <summary>Reports damage, as opposed to a failed device or to records of a later release.</summary>
internal sealed class JournalDamagedException(JournalDamage damage) : IOException(damage.ToString())
{
    public JournalDamage Damage => damage;
}
