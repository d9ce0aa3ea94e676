using ActorBroker.Connect;

namespace ActorBroker.Connectors.Files;

/// <summary>The <c>file</c> setting of both connectors.</summary>
internal static class FileSetting
{
    public const string Name = "file";

    /// <summary>Lets other processes append to, rename and delete a file while it is open.</summary>
    public const FileShare Sharing = FileShare.ReadWrite | FileShare.Delete;

    /// <exception cref="PluginSettingsException">The connector may not use the standard streams.</exception>
    public static void RequireUnlessStandalone(PluginContext context, string? file)
    {
        if (string.IsNullOrEmpty(file) && !context.AllowsStandardStreams)
        {
            throw new PluginSettingsException(Name, "Set file. Only a standalone worker can use standard input and output.");
        }
    }

    /// <exception cref="PluginSettingsException">The connector may not use the file.</exception>
    public static void Check(PluginContext context, string? file)
    {
        if (!string.IsNullOrEmpty(file) && Directory.Exists(context.ResolvePath(Name, file)))
        {
            throw new PluginSettingsException(Name, $"{file} is a directory. Set file to a file in it.");
        }
    }
}
