namespace ActorBroker.Http.Hosting;

/// <summary>A service's place in the host.</summary>
/// <param name="Prefix">The path prefix on the shared port, such as <c>/rest</c>.</param>
/// <param name="IsConsole">Whether the service is the <see cref="IBrowserService"/>.</param>
internal sealed record ServiceMount(string Name, string Prefix, bool IsConsole = false)
{
    /// <summary>Gets the setting that gives the service its own port.</summary>
    public string ListenerSetting { get; init; } = $"{Name}.listener";
}
