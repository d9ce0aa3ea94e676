using System.Reflection;

namespace ActorBroker.Node.Status;

/// <summary>The version of the broker.</summary>
public static class BrokerVersion
{
    public static string Text { get; } = typeof(BrokerVersion).Assembly.GetName().Version?.ToString(3) ?? "";

    /// <summary>The version with the commit it was built from, where the build knew it.</summary>
    public static string Long { get; } =
        typeof(BrokerVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? Text;
}
