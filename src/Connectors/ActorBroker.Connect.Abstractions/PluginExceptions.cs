namespace ActorBroker.Connect;

/// <summary>What is wrong with a setting. The message must not contain a secret.</summary>
/// <param name="Setting">The setting's name.</param>
/// <param name="Message">The problem, and what to do about it.</param>
public sealed record PluginSettingError(string Setting, string Message);

/// <summary>Invalid settings. Validation shows each error next to its setting.</summary>
/// <param name="errors">At least one error.</param>
public sealed class PluginSettingsException(IReadOnlyList<PluginSettingError> errors)
    : Exception(string.Join('\n', errors.Select(static error => $"{error.Setting}: {error.Message}")))
{
    /// <summary>Reports one invalid setting.</summary>
    public PluginSettingsException(string setting, string message)
        : this([new PluginSettingError(setting, message)])
    {
    }

    /// <summary>The errors.</summary>
    public IReadOnlyList<PluginSettingError> Errors { get; } = errors;
}

/// <summary>
/// A temporary failure. From a sink's <c>WriteAsync</c>, the same batch is delivered again after a backoff. From a source,
/// the task restarts at its stored offsets. From a transform or converter, <c>errors.retry.timeout</c> applies.
/// </summary>
/// <param name="message">What failed.</param>
/// <param name="innerException">The cause.</param>
public sealed class RetriableConnectException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>How long to wait before the retry, or null for the worker's backoff.</summary>
    public TimeSpan? RetryAfter { get; init; }
}

/// <summary>
/// A failure that a restart would only repeat. The task commits what it has written, and stays failed until an operator restarts
/// it or changes its settings.
/// </summary>
/// <param name="message">What failed, where, and what the operator can do.</param>
/// <param name="innerException">The cause.</param>
public sealed class PermanentConnectException(string message, Exception? innerException = null) : Exception(message, innerException);
