using ActorBroker.Hocon;

namespace ActorBroker.Configuration;

/// <summary>The built-in copy of hocon/cluster.conf, which has the defaults of a cluster.</summary>
internal static class ClusterProfile
{
    public const string FileName = "cluster.conf";

    /// <summary>Starts the file's last part. A cluster derives these factors from its size, so the copy omits them.</summary>
    private const string ReplicationHeading = "# Each internal topic has three replicas.";

    private static readonly string Text = SettingsDocument.ReadResource(FileName).Split(ReplicationHeading)[0];

    private static readonly HoconValue Akka = HoconDocument.Parse(Text).Items[AkkaSection.Name];

    /// <summary>Gets the <c>akka</c> section as text for Akka.NET's parser.</summary>
    public static string AkkaHocon => $"{AkkaSection.Name} {Akka}";

    /// <summary>Returns the copy if an include that matches no file names cluster.conf; otherwise null.</summary>
    public static HoconSource? FindInclude(string name) =>
        name is "cluster" or FileName or $"hocon/{FileName}" ? new HoconSource(Text, $"built-in {FileName}") { IsBuiltIn = true } : null;

    /// <summary>Returns whether a key below <c>akka</c> has this value in the profile.</summary>
    public static bool Has(string path, string value) =>
        path.Split('.').Aggregate((HoconValue?)Akka, static (section, name) => section?.Object?.Items.GetValueOrDefault(name))
            ?.Text == value;
}
