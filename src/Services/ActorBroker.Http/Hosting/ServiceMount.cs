namespace ActorBroker.Http.Hosting;

/// <summary>A service's place in the host.</summary>
/// <param name="Prefix">The path prefix on the shared port, such as <c>/rest</c>.</param>
/// <param name="IsConsole">Whether the service is the <see cref="IBrowserService"/>.</param>
internal sealed record ServiceMount(string Name, string Prefix, bool IsConsole = false)
{
    /// <summary>Gets the setting that gives the service its own port.</summary>
    public string ListenerSetting { get; init; } = $"{Name}.listener";

    /// <summary>
    /// Gets whether the service is served only on its own ports, where it gets every path: they have no probes and no OpenAPI document.
    /// It authenticates its requests itself, with credentials that a browser does not send by itself.
    /// </summary>
    public bool IsExclusive { get; init; }
}
