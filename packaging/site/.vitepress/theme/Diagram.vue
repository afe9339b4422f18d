<script>
let library;
let nextId = 0;

// Bundling Mermaid would slow down the build. Only pages with a diagram load its prebuilt script.
function loadMermaid() {
  library ??= new Promise((onload, onerror) => {
    document.head.append(Object.assign(document.createElement('script'), { src: withBase('/mermaid.min.js'), onload, onerror }));
  }).then(() => window.mermaid);
  return library;
}
</script>

<script setup>
import { useData, withBase } from 'vitepress';
import { onMounted, ref, watch } from 'vue';

const props = defineProps({ source: String });
const { isDark } = useData();
const svg = ref('');

async function draw() {
  const mermaid = await loadMermaid();
  mermaid.initialize({ startOnLoad: false, suppressErrorRendering: true, theme: isDark.value ? 'dark' : 'default' });
  svg.value = (await mermaid.render(`diagram-${nextId++}`, props.source)).svg;
}

onMounted(draw);
watch(isDark, draw);
</script>

<template>
  <div v-if="svg" class="diagram" v-html="svg" />
  <pre v-else class="diagram">{{ source }}</pre>
</template>
