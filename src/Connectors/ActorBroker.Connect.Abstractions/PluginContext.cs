using System.Collections.ObjectModel;
using System.Net;
using System.Net.Security;
using ActorBroker.Network.Outbound;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Connect;

/// <summary>The part of a record that a converter handles.</summary>
public enum ConverterRole
{
    /// <summary>The value.</summary>
    Value,

    /// <summary>The key.</summary>
    Key,

    /// <summary>Header values.</summary>
    Header,
}

/// <summary>What the worker provides to every plug-in. The defaults suit tests.</summary>
public sealed record PluginContext
{
    /// <summary>The name of the connector that the plug-in is, or belongs to.</summary>
    public string ConnectorName { get; init; } = "test";

    /// <summary>All of the connector's settings, including the worker's own, such as <c>topics</c>.</summary>
    public IReadOnlyDictionary<string, string?> ConnectorSettings { get; init; } = ReadOnlyDictionary<string, string?>.Empty;

    /// <summary>Writes to the worker's log, with the connector's secrets masked.</summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>For a converter, what it converts.</summary>
    public ConverterRole Role { get; init; }

    /// <summary>How many bytes a task may buffer. It changes as tasks start and stop on the worker.</summary>
    public long BufferLimitBytes { get => BufferLimit?.Invoke() ?? field; init; } = 64 << 20;

    /// <summary>Returns the task's current share of the worker's memory budget.</summary>
    internal Func<long>? BufferLimit { get; init; }

    /// <summary>Gets the cluster's level of the feature <c>services.version</c>. At 0, tasks of release 0.5.0 may still run.</summary>
    internal int ServicesVersion => ReadServicesVersion?.Invoke() ?? 1;

    internal Func<int>? ReadServicesVersion { get; init; }

    /// <summary>Whether the operator lets connectors use the worker's own credentials, such as an instance profile.</summary>
    public bool AllowsAmbientCredentials { get; init; }

    /// <summary>Whether a task may use the standard input and output of the process, as in a standalone worker.</summary>
    internal bool AllowsStandardStreams { get; init; }

    /// <summary>Whether the connector takes a decimal for a schemaless integer that Java's converter would wrap to 64 bits.</summary>
    internal bool NeedsExactNumbers { get; init; }

    /// <summary>Services for built-in plug-ins, such as the node's schema registry.</summary>
    internal IServiceProvider? Services { get; init; }

    /// <summary>Creates an installed converter by its name, for a converter that delegates. An unknown name is an error for "".</summary>
    internal Func<string, IReadOnlyDictionary<string, string?>, PluginContext, RecordConverter>? ConverterFactory { get; init; }

    /// <summary>Returns the real path, or throws <see cref="UnauthorizedAccessException"/>.</summary>
    internal Func<string, string> PathResolver { get; init; } = Path.GetFullPath;

    /// <summary>Receives the warnings about the plug-in's settings. A test can set it to collect them.</summary>
    public Action<PluginSettingError>? OnSettingWarning { get; init; }

    /// <summary>
    /// Reports a setting that is accepted, but has no effect or a surprising one. Call it from <c>Configure</c>: the worker shows the
    /// warning in validation, the log and the console. The message must not contain a secret.
    /// </summary>
    public void WarnAboutSetting(string setting, string message) => OnSettingWarning?.Invoke(new(setting, message));

    /// <summary>Returns the real path of a file that a setting names. Call it each time before opening the file.</summary>
    /// <exception cref="PluginSettingsException">The path is outside the directories that the operator allows.</exception>
    public string ResolvePath(string setting, string path)
    {
        try
        {
            return PathResolver(path);
        }
        catch (Exception error) when (error is UnauthorizedAccessException or ArgumentException)
        {
            throw new PluginSettingsException(setting, error.Message);
        }
    }

    /// <summary>
    /// Creates an HTTP client for a URL that a setting names. It follows no redirects. Unless <see cref="AllowsAmbientCredentials"/>
    /// is set, it does not connect to addresses at which clouds serve the worker's credentials: such a request throws an
    /// <see cref="HttpRequestException"/> with an inner <see cref="UnauthorizedAccessException"/>. The caller disposes the client.
    /// </summary>
    /// <param name="tls">The trusted roots and the client certificate; null trusts the OS's roots.</param>
    /// <param name="proxy">The proxy; null for none. Pass <see cref="HttpClient.DefaultProxy"/> for that of the environment.</param>
    public HttpClient CreateHttpClient(SslClientAuthenticationOptions? tls = null, IWebProxy? proxy = null) =>
        new(CreateHttpHandler(tls, proxy));

    /// <summary>Creates the handler of <see cref="CreateHttpClient"/>, for a library that creates its own client.</summary>
    /// <inheritdoc cref="CreateHttpClient" path="/param"/>
    public HttpMessageHandler CreateHttpHandler(SslClientAuthenticationOptions? tls = null, IWebProxy? proxy = null) =>
        new OutboundHttp { Guard = CreateAddressGuard(), Tls = tls, Proxy = proxy }.CreateHandler();

    /// <summary>Creates the factory for a store or a registry, which may be on a link-local address or behind the system's proxy.</summary>
    internal OutboundHttp CreateStoreHttp() =>
        new() { Guard = CreateAddressGuard(AddressGuard.KnownMetadataRanges), Proxy = HttpClient.DefaultProxy };

    internal AddressGuard CreateAddressGuard(string[]? metadataRanges = null) => new AddressGuard().Add(
        AllowsAmbientCredentials ? [] : metadataRanges ?? AddressGuard.MetadataRanges,
        "it may serve the worker's cloud credentials, and connect.allow-ambient-credentials is off");
}
