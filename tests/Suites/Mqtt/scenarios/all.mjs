import "./mqttjs.mjs";
import "./mosquitto.mjs";
import "./browser.mjs";
