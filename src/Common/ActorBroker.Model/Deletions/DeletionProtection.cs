namespace ActorBroker.Model;

/// <summary>The protection of a topic or a queue against deletion.</summary>
internal static class DeletionProtection
{
    /// <summary>The topic setting through which the protection is read and written. The controller stores it separately.</summary>
    public const string Setting = "actorbroker.deletion.protection";

    /// <summary>Returns whether a described setting shows the protection. It is read-only there, so that mirrors do not copy it.</summary>
    public static bool IsShownBy(string name, string? value) => name == Setting && value == "true";

    public static string Explain(string topic) =>
        $"Topic '{topic}' is protected against deletion. To lift the protection, run: actorbroker topics unprotect {topic}";
}
