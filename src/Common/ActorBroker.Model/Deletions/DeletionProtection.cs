namespace ActorBroker.Model;

/// <summary>The protection of a topic or a queue against deletion.</summary>
internal static class DeletionProtection
{
    /// <summary>The topic setting through which the protection is read and written. The controller stores it separately.</summary>
    public const string Setting = "actorbroker.deletion.protection";

    public static string Explain(string topic) =>
        $"Topic '{topic}' is protected against deletion. To lift the protection, run: actorbroker topics unprotect {topic}";
}
