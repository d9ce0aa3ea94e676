using ActorBroker.Connect;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>Reads a schema's file and its files of options, under the worker's path policy and within one limit.</summary>
/// <param name="setting">The setting that errors are reported for.</param>
internal sealed class DatagenFiles(PluginContext context, string setting)
{
    private const int MaxMiB = 16;

    private long freeBytes = MaxMiB << 20;

    /// <exception cref="PluginSettingsException">The file is not allowed, is unreadable or exceeds the limit.</exception>
    public byte[] Read(string path)
    {
        try
        {
            // A pipe or a device has no length, and opening it could block.
            var file = new FileInfo(context.ResolvePath(setting, path));
            if (!file.Exists || file.Length == 0)
            {
                throw new PluginSettingsException(setting, $"The file {path} is missing or empty.");
            }

            if ((freeBytes -= file.Length) < 0)
            {
                throw new PluginSettingsException(setting, $"With {path}, the schema's files exceed {MaxMiB} MiB. Use smaller files.");
            }

            using var stream = file.OpenRead();
            var bytes = new byte[file.Length];
            stream.ReadExactly(bytes);
            return bytes;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new PluginSettingsException(setting, $"Failed to read {path}: {error.Message}");
        }
    }
}
