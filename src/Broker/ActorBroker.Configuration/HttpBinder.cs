using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Binds the settings under <c>http</c>.</summary>
internal static class HttpBinder
{
    public static HttpOptions Bind(SettingsReader read) => new()
    {
        MaxBodyBytes = read.Int("http.max-body-size"),
        MaxBufferedBytes = read.Number("http.max-buffered-size"),
        MaxJsonDepth = read.Int("http.max-json-depth"),
        MaxHeaderBytes = read.Int("http.max-header-size"),
        MaxConnections = read.Int("http.max-connections"),
        MaxCallers = read.Int("http.max-callers"),
        MaxRequestRate = read.Int("http.max-request-rate"),
        MaxFailedLogins = read.Int("http.max-failed-logins"),
        MinDataRate = read.Int("http.min-data-rate"),
        HeaderTimeoutMs = read.Int("http.header-timeout"),
        IdleTimeoutMs = read.Int("http.idle-timeout"),
    };
}
