using ActorBroker.Connect;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>Finds the settings that need another one to take effect. MongoDB's sink ignores them silently.</summary>
internal static class UnusedSinkSettings
{
    private static readonly MongoSinkOptions Defaults = new() { Uri = "" };

    public static void Warn(MongoSinkOptions options, PluginContext context)
    {
        if (options.Handler.Length > 0)
        {
            const string Reason = "It has no effect with a change.data.capture.handler.";
            WarnIf(!options.Chain.SequenceEqual(Defaults.Chain), "post.processor.chain", Reason);
            WarnIf(options.IdStrategy != Defaults.IdStrategy, "document.id.strategy", Reason);
            WarnIf(options.WriteModel != Defaults.WriteModel, "writemodel.strategy", Reason);
        }

        var strategy = MongoSinkOptions.SimpleName(options.IdStrategy);
        NeedsStep(options.KeyFields.Count > 0 && strategy != "PartialKeyStrategy", "key.projection.list", "KeyProjector");
        NeedsStep(options.ValueFields.Count > 0 && strategy != "PartialValueStrategy", "value.projection.list", "ValueProjector");
        NeedsStep(options.RenameMappings.Contains('{'), "field.renamer.mapping", "RenameByMapping");
        NeedsStep(options.RenamePatterns.Contains('{'), "field.renamer.regexp", "RenameByReg");

        void NeedsStep(bool isSet, string setting, string step) => WarnIf(
            isSet && !options.Chain.Any(name => name.Contains(step, StringComparison.Ordinal)),
            setting, "It has no effect, because post.processor.chain has no step that uses it.");

        void WarnIf(bool condition, string setting, string message)
        {
            if (condition)
            {
                context.WarnAboutSetting(setting, message);
            }
        }
    }
}
